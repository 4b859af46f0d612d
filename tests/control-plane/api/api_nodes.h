#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "control-plane/api/credentials/console_routes.h"
#include "control-plane/api/route_handlers.h"
#include "control-plane/api/server/api_dispatcher.h"
#include "control-plane/api/server/api_server.h"
#include "lib/net/memory_stream.h"
#include "lib/wire/purge.h"
#include "tests/control-plane/memory_store.h"
#include "tests/control-plane/store/store_test.h"

// The API of nodes that share a store, asked over connections in memory.
namespace meridian::control {

class Client final : private StreamHandler {
 public:
  Client(std::unique_ptr<Stream> stream, std::string_view request) : stream_(std::move(stream)) {
    stream_->set_handler(this);
    stream_->set_interest(true, false);
    const iovec part{const_cast<char*>(request.data()), request.size()};
    EXPECT_EQ(stream_->write(&part, 1).bytes, request.size());
  }
  const std::string& text() const { return text_; }
  int status() const { return text_.size() < 12 ? 0 : std::stoi(text_.substr(9, 3)); }
  std::size_t count(std::string_view what) const {
    std::size_t found = 0;
    for (std::size_t at = text_.find(what); at != std::string::npos; at = text_.find(what, at + 1)) ++found;
    return found;
  }
  // The last chunk has come.
  bool has_ended() const { return text_.ends_with("0\r\n\r\n"); }

 private:
  void on_readable() override {
    char bytes[4096];
    while (true) {
      const IoResult read = stream_->read(bytes, sizeof bytes);
      if (read.kind != IoResult::Kind::kOk) break;
      text_.append(bytes, read.bytes);
    }
  }
  void on_writable() override {}

  std::unique_ptr<Stream> stream_;
  std::string text_;
};

struct Node {
  Node(EventLoop& on, MemoryCluster& cluster, const std::string& name, stats::MetricsRegistry& registry,
       const ApiServer::Limits& limits = {})
      : loop(on),
        thread("test", loop),
        purge_thread("test", loop),
        plan_thread("test", loop),
        store(loop, cluster),
        log(loop, store, name, ClusterLog::Limits{1000, 1 << 20, 500}),
        leadership(loop, store, log, 1000),
        streams(loop, log, EdgeEventStreams::Limits()),
        rates(ApiRateLimiter::Limits()),
        rollout(loop, log, leadership, 5000, [this] { return edges; }),
        sessions(Aes256Gcm::Key{1}, false),
        console(loop, log, sessions, {}),
        handlers(parts(registry)),
        api(loop, log, rates, handlers.handlers_by_route_group(), &sessions),
        server(loop, api, limits) {
    log.start();
  }
  std::unique_ptr<Client> ask(const std::string& method, const std::string& path, const std::string& token,
                              const std::string& body = "", const std::string& key = "",
                              const std::string& more = "") {
    std::string fields = "Authorization: Bearer " + token + "\r\n" + more;
    if (!key.empty()) fields += "Idempotency-Key: " + key + "\r\n";
    if (!body.empty()) fields += "Content-Length: " + std::to_string(body.size()) + "\r\n";
    return send(method, path, fields, body);
  }
  RouteHandlers::Dependencies parts(stats::MetricsRegistry& registry) {
    RouteHandlers::Dependencies parts{loop,  store,   log,     streams,      registry,
                                      rates, rollout, &thread, &purge_thread};
    parts.plan_thread = &plan_thread;
    parts.console = &console;
    parts.logger = [this](const std::string& what) { said.push_back(what); };
    return parts;
  }
  // Whatever the fields say of the body.
  std::unique_ptr<Client> send(const std::string& method, const std::string& path, const std::string& fields,
                               const std::string& body) {
    auto [near, far] = make_memory_stream_pair(loop, 1024 * 1024);
    server.accept(std::move(far));
    return std::make_unique<Client>(
        std::move(near), method + " " + path + " HTTP/1.1\r\nHost: c\r\n" + fields + "\r\n" + body);
  }

  EventLoop& loop;
  std::vector<RolloutEdgeStatus> edges;
  std::vector<std::string> said;  // on standard error
  BlockingThread thread;
  BlockingThread purge_thread;
  BlockingThread plan_thread;
  MemoryStore store;
  ClusterLog log;
  LeaderElection leadership;
  EdgeEventStreams streams;
  ApiRateLimiter rates;
  RolloutController rollout;
  ConsoleSessions sessions;
  ConsoleRoutes console;
  RouteHandlers handlers;
  ApiDispatcher api;
  ApiServer server;
};

class ApiTest : public LoopTest {
 protected:
  ApiTest()
      : registry_(stats::MetricsRegistry::create(stats::Program::kControl, "test")),
        first_(*loop_, cluster_, "n1", *registry_),
        second_(*loop_, cluster_, "n2", *registry_),
        admin_(make_api_token("admin", TokenRole::kAdmin, {})),
        viewer_(make_api_token("viewer", TokenRole::kViewer, {})) {
    cluster_.lease_ms = 3'600'000;  // a pause of the machine must not end a leader's term
    append("token", serialize(admin_.token));
    append("token", serialize(viewer_.token));
    turn_until([&] { return second_.log.is_up_to_date() && second_.log.state()->tokens().size() == 2; });
  }
  std::uint64_t append(const std::string& kind, const std::string& payload) {
    LogCommand command;
    command.kind = kind, command.payload = payload, command.author = "test";
    const auto receipt =
        wait<Result<AppendReceipt>>([&](auto done) { first_.log.append(std::move(command), done); });
    EXPECT_TRUE(receipt) << receipt.error().context;
    return receipt ? receipt->seq : 0;
  }
  std::uint64_t purge() {
    return append("purge",
                  serialize(wire::Purge{wire::PurgeMode::kHard, {{wire::PurgeScope::kTag, "a", ""}}}));
  }
  // Waits for its answer.
  std::unique_ptr<Client> answered(std::unique_ptr<Client> client) {
    turn_until([&] { return client->status() != 0; });
    return client;
  }
  void revoke(const ApiTokenWithSecret& token) {
    append("token-revoked", R"({"id":")" + token.token.id + R"("})");
  }

  MemoryCluster cluster_;
  std::unique_ptr<stats::MetricsRegistry> registry_;
  Node first_;
  Node second_;
  const ApiTokenWithSecret admin_;
  const ApiTokenWithSecret viewer_;
};

}  // namespace meridian::control

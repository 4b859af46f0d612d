#include "control-plane/store/etcd_client.h"

#include <list>
#include <utility>

#include "control-plane/store/etcd_store.h"
#include "lib/base/digest.h"
#include "tests/control-plane/store/store_test.h"
#include "tests/lib/http/scripted_server.h"

// Servers that answer and cannot help.
namespace meridian::control {
namespace {

// Gives the same answer to every request, and closes.
class FixedServer : public http::test::ScriptedServer {
 public:
  FixedServer(EventLoop& loop, const std::string& status, const std::string& body)
      : ScriptedServer(loop, {answer(status, body)}, true) {}
  static std::string answer(const std::string& status, const std::string& body) {
    return "HTTP/1.1 " + status + "\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) +
           "\r\n\r\n" + body + "$";
  }
};

// Answers each connection after a delay.
class DistantServer {
 public:
  DistantServer(EventLoop& loop, std::int64_t delay_ms)
      : socket_(std::move(*ListenSocket::open(*SocketAddress::parse("127.0.0.1:0")))),
        listener_(loop, socket_, nullptr, [this, &loop, delay_ms](std::shared_ptr<Stream> stream) {
          const auto answer = [stream] {
            std::string text = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}";
            const iovec part{text.data(), text.size()};
            (void)stream->write(&part, 1);
          };
          answers_.emplace_back(loop, answer).arm(delay_ms);
        }) {}
  http::ServerEndpoint address() const { return {"127.0.0.1", socket_.address().port(), nullptr}; }

 private:
  ListenSocket socket_;
  Listener listener_;
  std::list<Timer> answers_;
};

class EtcdClientTest : public StoreTest {
 protected:
  EtcdClientTest() : resolver_(Resolver::create(*loop_, {})) {}

  std::unique_ptr<EtcdClient> open(std::vector<http::ServerEndpoint> servers,
                                   std::int64_t budget_ms = kPatienceMs) {
    EtcdOptions options;
    options.endpoints = std::move(servers);
    options.budget_ms = budget_ms;
    return std::make_unique<EtcdClient>(*loop_, *resolver_, options);
  }
  Result<wire::Json> ask(EtcdClient& client) {
    return wait<Result<wire::Json>>([&](auto done) { client.send_request("/v3/kv/txn", "{}", done); });
  }

  std::unique_ptr<Resolver> resolver_;
  FixedServer good_{*loop_, "200 OK", R"({"result":{"created":true}})"};
  FixedServer learner_{*loop_, "400 Bad Request",
                       R"({"error":"etcdserver: rpc not supported for learner","code":9,)"
                       R"("message":"etcdserver: rpc not supported for learner"})"};
  FixedServer without_gateway_{*loop_, "404 Not Found", "404 page not found\n"};
  // An answer to the request itself, which is the same at every server.
  FixedServer no_lease_{*loop_, "404 Not Found",
                        R"({"error":"etcdserver: requested lease not found","code":5,)"
                        R"("message":"etcdserver: requested lease not found"})"};
};

TEST_F(EtcdClientTest, WhoCannotHelpIsLeftForTheNext) {
  const auto client = open({learner_.address(), without_gateway_.address(), good_.address()});
  for (int i = 0; i < 3; ++i) {
    const auto answer = ask(*client);
    ASSERT_TRUE(answer) << answer.error().context;
  }
  // And not asked again while another one answers.
  EXPECT_EQ(learner_.asked_for("/v3/kv/txn"), 1U);
  EXPECT_EQ(without_gateway_.asked_for("/v3/kv/txn"), 1U);
}

TEST_F(EtcdClientTest, WhenNobodyCanHelpEachReasonIsSaid) {
  const auto client = open({learner_.address(), without_gateway_.address()}, 3000);
  const auto answer = ask(*client);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, ErrorCode::kUnavailable);
  for (const std::string& words :
       {learner_.address().authority() + ": the server is a learner",
        without_gateway_.address().authority() + ": the server has no JSON gateway"})
    EXPECT_NE(answer.error().context.find(words), std::string::npos) << answer.error().context;
}

TEST_F(EtcdClientTest, WhatIsWrongWithARequestIsSaidAtOnce) {
  const auto client = open({no_lease_.address(), good_.address()});
  const auto answer = ask(*client);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error().code, ErrorCode::kIo);
  EXPECT_NE(answer.error().context.find("requested lease not found"), std::string::npos);
  EXPECT_TRUE(good_.requests.empty());
}

TEST_F(EtcdClientTest, AWatchLeavesThemToo) {
  const auto client = open({learner_.address(), without_gateway_.address(), good_.address()});
  int changes = 0;
  client->watch("head", [&] {
    ++changes;
    loop_->stop();
  });
  run_until([&] { return changes > 0; });
  EXPECT_EQ(good_.asked_for("/v3/watch"), 1U);
  client->watch("", nullptr);
}

// The quota ends with an append that takes place: etcd answers it like those that come too late.
TEST_F(EtcdClientTest, WhatEtcdCallsTooMuchMayBeInTheLog) {
  const std::string refusal = FixedServer::answer(
      "429 Too Many Requests", R"({"message":"etcdserver: mvcc: database space exceeded"})");
  const std::vector<LogEntry> entries = entries_after({}, 1);
  const auto found = [](const std::string& value) {
    return R"({"response_range":{"kvs":[{"key":"","value":")" + to_base64(value) + R"("}]}})";
  };
  const std::string nothing = R"({"response_range":{}})";
  const auto append_to = [&](const std::string& there) {
    http::test::ScriptedServer server(
        *loop_,
        {refusal, FixedServer::answer("200 OK", R"({"succeeded":true,"responses":[)" + there + "]}")});
    EtcdOptions options;
    options.endpoints = {server.address()};
    EtcdStore store(*loop_, *resolver_, options);
    return append(store, {}, entries);
  };
  const AppendResult there = append_to(found("1 0") + "," + nothing + "," + found(serialize(entries[0])));
  EXPECT_EQ(there.status, AppendStatus::kAppended) << there.why;
  EXPECT_EQ(there.head.seq, 1U);
  EXPECT_EQ(append_to(nothing + "," + nothing + "," + nothing).status, AppendStatus::kFull);
  EXPECT_EQ(append_to(found("1 0") + "," + nothing + "," + found("another")).status, AppendStatus::kConflict);
}

TEST_F(EtcdClientTest, ServersThatAreAllSlowerThanTheAttemptTimeoutStillAnswer) {
  const std::int64_t delay_ms = EtcdOptions().attempt_ms * 3 / 2;
  const DistantServer first(*loop_, delay_ms), second(*loop_, delay_ms);
  const auto client = open({first.address(), second.address()});
  for (int i = 0; i < 2; ++i) {
    const auto answer = ask(*client);
    ASSERT_TRUE(answer) << answer.error().context;
  }
}

TEST_F(EtcdClientTest, LargeAppendIsNotRepeatedAfterTheTimeoutOfASmallOne) {
  http::test::ScriptedServer silent(*loop_, {""}, true);
  EtcdOptions options;
  options.endpoints = {silent.address()};
  options.budget_ms = 2 * options.attempt_ms;
  EtcdStore store(*loop_, *resolver_, options);
  const std::string payload = R"({"x":")" + std::string(LogStore::kMaxAppendBytes / 8 - 400, 'x') + R"("})";
  EXPECT_EQ(append(store, {}, entries_after({}, 8, payload)).status, AppendStatus::kUnavailable);
  EXPECT_LE(silent.asked_for("/v3/kv/txn"), 1U);
}

}  // namespace
}  // namespace meridian::control

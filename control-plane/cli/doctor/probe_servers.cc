#include "control-plane/cli/doctor/probe_servers.h"

#include <functional>
#include <memory>
#include <utility>

#include "lib/http/fields/date.h"
#include "lib/net/socket/connect_any.h"
#include "lib/net/socket/unix_socket.h"
#include "lib/probe/quic_discovery.h"
#include "lib/probe/quic_probe.h"

namespace meridian::doctor {
namespace {

constexpr std::size_t kMaxAtOnce = 100;
constexpr std::size_t kMaxBytes = std::size_t{16} << 20U;

// Runs the probe of one server, and calls `on_done` once when it has finished.
class RunningProbe {
 public:
  RunningProbe(EventLoop& loop, Resolver& resolver, const ServerProbeRequest& probe,
               std::function<void()> on_done)
      : loop_(loop), resolver_(resolver), probe_(probe), on_done_(std::move(on_done)) {}

  void begin() {
    if (probe_.is_quic) {
      quic_.emplace(loop_, resolver_, probe_.server.host, probe_.server.port, kProbeTimeoutMs,
                    [this](const probe::QuicProbe::Outcome& outcome) { end(outcome.error); });
      return;
    }
    if (!probe_.socket_path.empty()) {
      connection_ = connect_to_unix_socket(
          loop_, probe_.socket_path, kProbeTimeoutMs,
          [this](Result<std::unique_ptr<Stream>> stream) { end(stream ? "" : stream.error().context); });
      return;
    }
    if (!probe_.target.empty()) return send_request();
    // The resolver may call the callback synchronously.
    lookup_ =
        resolver_.resolve(probe_.server.host, probe_.server.port,
                          [this](Result<std::vector<SocketAddress>> found) { connect(std::move(found)); });
  }
  ProbeResponse& answer() { return answer_; }

 private:
  void connect(Result<std::vector<SocketAddress>> found) {
    if (!found) return end(found.error().context);
    const http::ServerEndpoint& server = probe_.server;
    ConnectOptions options;
    options.timeout_ms = kProbeTimeoutMs;
    options.tls = server.tls;
    options.server_name = server.server_name.empty() ? server.host : server.server_name;
    connection_ = connect_to_any_address(loop_, *std::move(found), options, unanswered_,
                                         [this](Result<std::unique_ptr<Stream>> stream) {
                                           end(stream ? std::string() : stream.error().context);
                                         });
  }

  void send_request() {
    client_ = std::make_unique<http::HttpClient>(loop_, resolver_, probe_.server);
    http::ClientRequest request;
    request.target = probe_.target;
    if (!probe_.token.empty()) http::append_field(request.fields, "Authorization", "Bearer " + probe_.token);
    request.timeout_ms = request.idle_timeout_ms = kProbeTimeoutMs;
    http::HttpClient::StreamHandlers handlers;
    handlers.on_head = [this, sent_ms = loop_.clock().wall_ms()](const http::ResponseHead& head) {
      answer_.status = head.status;
      answer_.http3_port = probe::advertised_http3_port(head);
      const std::int64_t now_ms = loop_.clock().wall_ms();
      const auto date_s = http::parse_http_date(head.fields.value(http::FieldId::kDate), now_ms / 1000);
      if (date_s) answer_.clock_offset = {*date_s * 1000 - now_ms, *date_s * 1000 + 1000 - sent_ms};
    };
    handlers.on_bytes = [this](std::string_view piece) {
      answer_.body.append(piece.substr(0, kMaxBytes - answer_.body.size()));
    };
    handlers.on_end = [this](const Result<void>& result) {
      end(result ? std::string() : result.error().context);
    };
    request_ = client_->send_streaming(std::move(request), std::move(handlers));
  }

  void end(std::string trouble) {
    answer_.error = std::move(trouble);
    on_done_();
  }

  EventLoop& loop_;
  Resolver& resolver_;
  const ServerProbeRequest& probe_;
  const std::function<void()> on_done_;
  ProbeResponse answer_;
  UnresponsiveAddresses unanswered_;
  std::unique_ptr<http::HttpClient> client_;
  std::unique_ptr<AsyncOperation> lookup_, connection_, request_;
  std::optional<probe::QuicProbe> quic_;
};

}  // namespace

Result<std::vector<ProbeResponse>> probe_servers(const std::vector<ServerProbeRequest>& probes,
                                                 const Resolver::Options& options) {
  const auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  const std::unique_ptr<Resolver> resolver = Resolver::create(**loop, options);
  std::vector<std::unique_ptr<RunningProbe>> conversations;
  conversations.reserve(probes.size());
  std::size_t begun = 0, running = 0;
  // Stop the event loop whenever a probe finishes. The code below then starts the next probe, so that it
  // never starts inside another probe's callback.
  const auto on_done = [&] {
    --running;
    (*loop)->stop();
  };
  for (const ServerProbeRequest& probe : probes)
    conversations.push_back(std::make_unique<RunningProbe>(**loop, *resolver, probe, on_done));
  while (begun < probes.size() || running > 0) {
    while (begun < probes.size() && running < kMaxAtOnce) {
      ++running;
      conversations[begun++]->begin();
    }
    if (running > 0) (*loop)->run();
  }
  std::vector<ProbeResponse> answers;
  answers.reserve(probes.size());
  for (const auto& each : conversations) answers.push_back(std::move(each->answer()));
  return answers;
}

}  // namespace meridian::doctor

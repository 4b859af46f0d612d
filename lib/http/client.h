#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/http1.h"
#include "lib/http/message.h"
#include "lib/net/connect.h"
#include "lib/net/connect_any.h"
#include "lib/net/event_loop.h"

namespace meridian::http {

// The server that a client connects to.
struct ServerEndpoint {
  std::string host;  // a name or an address
  std::uint16_t port = 80;
  std::shared_ptr<TlsClientContext> tls;  // nullptr: plain
  std::string server_name = {};           // the name that its certificate must have; empty: the host
  SocketAddress source = {};              // the address to connect from; see ConnectOptions
  std::string site = {};                  // the value of Host; empty: authority()
  // In Host and in messages: "host:port", without the port where it is the scheme's own.
  std::string authority() const;
};
// "http://host[:port]" or "https://host[:port]" and nothing behind; a context is needed for https.
[[nodiscard]] Result<ServerEndpoint> parse_server_url(std::string_view url,
                                                      std::shared_ptr<TlsClientContext> tls);

struct ClientRequest {
  std::string method = "GET";
  std::string target = "/";
  std::string fields;  // a block (append_field), without Host and framing
  std::string body;
  std::int64_t timeout_ms = 5000;    // for all of it; of a stream, until its head has come
  std::int64_t idle_timeout_ms = 0;  // of a stream: between two pieces; 0: it may be silent for ever
};

struct ClientResponse {
  int status = 0;
  std::string content_type;
  std::string retry_after;
  std::string log_format;  // of a control node; see lib/wire/report.h
  std::string body;
};

// A client of one server, for programs that talk to their own servers: a control plane to its store, the
// command line tool to a control plane. The edge uses origin/upstream for its origins, whose needs are
// different. HTTP/1.1, one request at a time on a connection. Connections are kept open for a while and
// reused. On one loop. Strict parsing, bounded memory.
//
// An error says whether the request can have had an effect: `retryable` is set while no byte of the request
// had been sent. kTls: the server could not prove its identity, or did not accept the client's.
class Client {
 public:
  struct Limits {
    HeadLimits head;
    std::size_t body_bytes = 64 * 1024 * 1024;  // of a response that is collected
  };
  // Connections that are kept idle, and for how long.
  static constexpr std::size_t kMaxIdle = 4;
  static constexpr std::int64_t kIdleMs = 30'000;

  Client(EventLoop& loop, Resolver& resolver, ServerEndpoint server)
      : Client(loop, resolver, server, Limits()) {}
  Client(EventLoop& loop, Resolver& resolver, ServerEndpoint server, const Limits& limits);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  const ServerEndpoint& server() const { return server_; }
  // Makes later requests open new connections, because the client's certificate has changed. Running requests
  // may finish.
  void discard_connections() { idle_.clear(), ++generation_; }

  using Done = std::function<void(Result<ClientResponse>)>;
  // A response with any status counts as success. `done` is called once, never inside send(); it may drop the
  // operation, which outlives no client.
  [[nodiscard]] std::unique_ptr<Operation> send(ClientRequest request, Done done);

  // For a response that is read while it arrives. Every call may drop the operation.
  struct StreamHandlers {
    std::function<void(const ResponseHead&)> on_head;
    std::function<void(std::string_view)> on_bytes;
    std::function<void(Result<void>)> on_end;  // once, the last call
  };
  [[nodiscard]] std::unique_ptr<Operation> send_streaming(ClientRequest request, StreamHandlers handlers);

 private:
  class Exchange;
  struct IdleConnection {
    std::unique_ptr<Stream> stream;
    std::int64_t until_ms;
  };
  std::unique_ptr<Stream> pop_idle_connection();
  void pool_idle_connection(std::unique_ptr<Stream> stream);

  EventLoop& loop_;
  Resolver& resolver_;
  const ServerEndpoint server_;
  const Limits limits_;
  UnresponsiveAddresses unanswered_;
  std::vector<IdleConnection> idle_;
  std::uint64_t generation_ = 0;  // of connections that are kept
};

}  // namespace meridian::http

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "lib/http/metrics_pages.h"
#include "lib/http/server.h"
#include "lib/net/event_loop.h"
#include "lib/net/listener.h"

namespace meridian::http {

// An answer that is made in one go.
struct Page {
  int status = 200;
  std::string type = "text/plain; charset=utf-8";
  std::string text = {};
  std::string fields = {};  // further fields (append_field)
  // Sends the program's metrics instead of the members above. Other requests do not wait while the metrics
  // are made.
  bool is_metrics = false;
};
// 405; `allowed` as the header Allow has it.
Page method_not_allowed(Page page, std::string_view allowed);

// A listener for the operators of a program. Answers each request at once, and no answer is stored. Bodies
// of requests are not read. On one loop; the registry outlives it.
class PageServer final : ConnectionHost {
 public:
  // Connections that operators and scrapers may have open at once.
  static constexpr std::size_t kMaxConnections = 256;
  // Bytes of answers that clients have not read yet, all together. Beyond them the oldest answer is cut off:
  // a client that keeps reading has received its answer long before.
  static constexpr std::size_t kMaxUnreadBytes = 32 * 1024 * 1024;

  using RequestHandler = std::function<Page(const RequestHead&)>;
  PageServer(EventLoop& loop, ListenSocket socket, stats::Registry& registry, RequestHandler answer,
             std::shared_ptr<TlsServerContext> tls = nullptr);
  ~PageServer();
  PageServer(const PageServer&) = delete;
  PageServer& operator=(const PageServer&) = delete;

  const SocketAddress& address() const { return socket_.address(); }
  const ListenSocket& socket() const { return socket_; }
  // Another process answers at this socket from now on: stops accepting, and closes the connections.
  void stop_and_drain();

 private:
  class ActiveRequest;
  void add_connection(std::unique_ptr<Stream> stream);
  void abort_unread_responses(std::size_t bytes);
  void on_request(Exchange& exchange) override;
  std::string_view on_bad_request(const BadRequest&, const SocketAddress&) override { return {}; }
  void on_connection_closed(ServerConnection& connection) override;

  EventLoop& loop_;
  const ListenSocket socket_;
  const RequestHandler answer_;
  MetricsRenderer metrics_;
  std::uint64_t last_call_ = 0;
  std::map<std::uint64_t, std::shared_ptr<ActiveRequest>> calls_;  // the oldest first
  std::unordered_map<ServerConnection*, std::unique_ptr<ServerConnection>> connections_;
  std::optional<Listener> listener_;  // until hand_over()
};

}  // namespace meridian::http

#pragma once

#include <cstdint>
#include <string_view>

#include "edge/request/request_pool.h"
#include "lib/http/endpoints/server.h"

namespace meridian::edge {

// Passes the events of one connection on to its owner, and records the site of its latest request. Must
// outlive the connection.
class ConnectionSiteTracker final : public http::ServerConnectionOwner {
 public:
  ConnectionSiteTracker(http::ServerConnectionOwner& owner, RequestPool& requests, std::int64_t now_us)
      : owner_(owner), requests_(requests), opened_us_(now_us) {}

  // See RequestState::sheddable_site_id().
  std::uint32_t site_id() const { return site_id_; }
  std::int64_t opened_us() const { return opened_us_; }

 private:
  void on_request(http::Exchange& exchange) override {
    requests_.forget_latest_request();
    owner_.on_request(exchange);
    if (const Request* const request = requests_.latest_request())
      site_id_ = request->request_state().sheddable_site_id();
  }
  std::string_view on_bad_request(const http::BadRequest& bad, const SocketAddress& peer) override {
    return owner_.on_bad_request(bad, peer);
  }
  void on_timeout_without_response(TimeoutKind timeout) override {
    owner_.on_timeout_without_response(timeout);
  }
  bool is_overloaded() override { return owner_.is_overloaded(); }
  void on_connection_closed(http::ServerConnection& connection) override {
    owner_.on_connection_closed(connection);
  }

  http::ServerConnectionOwner& owner_;
  RequestPool& requests_;
  const std::int64_t opened_us_;
  std::uint32_t site_id_ = RequestState::kNoSiteId;
};

}  // namespace meridian::edge

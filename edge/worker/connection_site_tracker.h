#pragma once

#include <cstdint>
#include <string_view>

#include "edge/request/request_pool.h"
#include "edge/worker/new_connection_counter.h"
#include "lib/http/endpoints/server.h"

namespace meridian::edge {

// Passes the events of one connection on to its owner, and records the site of its latest request. Must
// outlive the connection.
class ConnectionSiteTracker final : public http::ServerConnectionOwner {
 public:
  // The site ID of a connection before its first request.
  static constexpr std::uint32_t kNoRequestYet = RequestState::kNoSiteId - 1;

  ConnectionSiteTracker(http::ServerConnectionOwner& owner, RequestPool& requests,
                        NewConnectionCounter& new_connections, std::int64_t now_us)
      : owner_(owner), requests_(requests), new_connections_(new_connections), opened_us_(now_us) {
    new_connections_.add(opened_us_);
  }

  // See RequestState::sheddable_site_id().
  std::uint32_t site_id() const { return site_id_; }
  std::int64_t opened_us() const { return opened_us_; }

 private:
  void stop_counting_as_new() {
    if (site_id_ != kNoRequestYet) return;
    site_id_ = RequestState::kNoSiteId;
    new_connections_.remove(opened_us_);
  }
  void on_request(http::Exchange& exchange) override {
    stop_counting_as_new();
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
    stop_counting_as_new();
    owner_.on_connection_closed(connection);
  }

  http::ServerConnectionOwner& owner_;
  RequestPool& requests_;
  NewConnectionCounter& new_connections_;
  const std::int64_t opened_us_;
  std::uint32_t site_id_ = kNoRequestYet;
};

}  // namespace meridian::edge

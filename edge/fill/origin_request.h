#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "edge/fill/asker.h"
#include "edge/fill/fetch_scope.h"
#include "edge/peers/hop_fetch.h"
#include "lib/http/message.h"
#include "lib/http/range_check.h"
#include "lib/wire/hop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

class ReroutingFetch;

// The client's request as the origin gets it, or another edge before the origin.
class OriginRequest {
 public:
  explicit OriginRequest(const FetchScope& scope) : scope_(scope) {}
  OriginRequest(const OriginRequest&) = delete;
  OriginRequest& operator=(const OriginRequest&) = delete;

  void set_client_request(ClientRequest&& request) { request_ = std::move(request); }
  // For a fetch that no client waits for: asks by GET and sends no body, whatever the client did.
  void set_background_request(ClientRequest&& request);
  // Requires take_for_refresh().
  void remove_header(http::FieldId id) { request_copy_->head().fields.remove(id); }
  // Copies what is still needed of the client's request, which may be over from now on.
  void copy_client_request();

  // As the client sent it.
  const http::RequestHead& head() const { return *request_.head; }
  // With the scheme and authority that made the key: an unsafe request invalidates what is stored under them.
  http::RequestHead head_with_cache_key_host() const;
  bool has_body() const { return request_.has_body; }
  // Whether the request uses an origin connection that its client has authenticated.
  bool uses_pinned_connection() const { return request_.pinned != nullptr; }
  // Whether this edge is a relay for the request.
  bool is_relayed() const { return request_.is_relayed; }
  // Whether the request comes from an edge that this one does not trust. Such a request may already have been
  // rerouted, so it uses no relay.
  bool is_from_untrusted_edge() const {
    return request_.peer_role == wire::PeerRequestRole::kNone &&
           head().fields.has(http::FieldId::kMeridianHop);
  }
  // The Range that was sent, which may be the edge's own or the client's.
  http::RangeUnit sent_range() const { return sent_range_; }

  // Asks other edges first, where there are any and the response may be for others too; else the origin.
  // `conditions` are header fields besides those of the client: our validators, or our range.
  std::unique_ptr<upstream::Fetch> send(std::string_view conditions, upstream::FetchHandler& handler);
  // Asks no other cache before the origin.
  std::unique_ptr<upstream::Fetch> send_to_origin(std::string_view conditions,
                                                  upstream::FetchHandler& handler);
  // Since the last send().
  std::int64_t elapsed_ms() const { return scope_.context.loop().now_ms() - sent_ms_; }
  // From the head of the response on; nullptr: the origin has answered.
  const PeerFetch::PeerResponseInfo* peer_response() const {
    return peer_fetch_ == nullptr && rerouting_ == nullptr ? nullptr : find_peer_response();
  }

  // For ReroutingFetch. The result of to_origin() views `head` and the loop's scratch memory.
  upstream::Request build_origin_request(http::RequestHead& head, std::string_view conditions);
  PeerRoute choose_relays() const;
  std::unique_ptr<PeerFetch> send_to_relay(const PeerRouteStep& relay, std::string_view conditions,
                                           upstream::FetchHandler& handler);

 private:
  enum class Receiver : std::uint8_t { kOrigin, kEdge, kPassingRelay };
  void append_fields(Receiver receiver, std::string& lines) const;
  void make_destination_relative(std::optional<http::RequestHead>& changed) const;
  std::unique_ptr<upstream::Fetch> start_origin(const upstream::Request& request, std::string_view conditions,
                                                upstream::FetchHandler& handler);
  const PeerFetch::PeerResponseInfo* find_peer_response() const;
  bool may_use_other_caches() const;
  RouteQuery make_route_query() const;
  PeerRequestSpec make_peer_request(const upstream::Request& to_origin, std::string_view conditions,
                                    Receiver receiver) const;
  PeerRoute choose_peer_route() const;
  PeerRequestSpec::Shield monitored_shield() const;
  std::unique_ptr<upstream::Fetch> send_to_peers(const upstream::Request& to_origin,
                                                 std::string_view conditions,
                                                 upstream::FetchHandler& handler);
  void append_max_age_for_peers(std::string& lines) const;
  bool is_peer_response_usable(const http::ResponseHead& head, const wire::PeerResponseHeader& fill) const;

  const FetchScope& scope_;
  ClientRequest request_;
  // The copy that request_ views once keep() was called.
  std::optional<http::OwnedRequest> request_copy_;
  std::string request_id_copy_;
  PeerFetch* peer_fetch_ = nullptr;      // the running fetch, when it asks other edges
  ReroutingFetch* rerouting_ = nullptr;  // the running request to the origin, if it can use relays
  std::int64_t sent_ms_ = 0;
  http::RangeUnit sent_range_ = http::RangeUnit::kNone;
};

}  // namespace meridian::edge

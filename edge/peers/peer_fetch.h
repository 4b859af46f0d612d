#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/peers/body_digest_verifier.h"
#include "edge/peers/peer_route.h"
#include "edge/peers/peer_selector.h"
#include "edge/peers/worker_peer_connections.h"
#include "lib/base/fair_share.h"
#include "lib/http/message.h"
#include "lib/net/loop/event_loop.h"
#include "lib/stats/metrics.h"
#include "lib/wire/peer_headers.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A request that may be sent to several edges, one after the other, and then to the origin. Owns its memory.
struct PeerRequestSpec {
  PeerRequestSpec(const upstream::UpstreamRequest& to_origin, std::string edge_lines);

  http::Method method;
  std::string method_name;
  std::string origin_path;
  std::string origin_authority;  // Host for the origin; empty to use the origin's own name
  std::string origin_lines;      // serialized headers for the origin
  std::uint64_t origin_hash;
  std::string edge_authority;
  std::string edge_path;  // the client's path and query; the last edge rewrites them
  // Serialized headers to send when the request goes to another edge, without Meridian-Hop.
  std::string edge_lines;
  // The Meridian-Hop header; its `role` field (the stage on the path to the origin) is set for each edge
  // tried.
  wire::PeerRequestHeader peer_header;
  std::shared_ptr<upstream::AttemptTracer> attempt_tracer;  // see upstream::UpstreamRequest
  std::shared_ptr<HeldCount> site_requests;  // the site's running requests to all edges; may be nullptr
  std::uint64_t key_hash = 0;
  std::int64_t origin_pause_ms = 0;  // the site's between-bytes timeout, which the last edge enforces
  // True if the request has a body. Only a request to a relay can have a body or be a protocol upgrade.
  bool has_body;
  std::optional<std::uint64_t> body_length;
  bool upgrade;
  // Checks another edge's response. Returns false if it must not be used, because a purge known to this edge
  // has invalidated it.
  std::function<bool(const http::ResponseHead& head, const wire::PeerResponseHeader& fill)> is_usable = {};
  // Set if the request can do without any edge of its route.
  std::optional<PeerSelector> selector = {};
};

// A fetch that tries other edges before the origin. The edges of the route are tried in order: the next one
// when an edge fails, or in parallel when an edge is slow (a hedged request). The first usable response head
// wins, and other attempts are dropped. The handler sees an ordinary fetch. Owned by the caller that started
// it; used on one event loop only.
class PeerFetch final : public upstream::UpstreamFetch {
 public:
  // Starts the request to the origin.
  using StartOrigin = std::function<std::unique_ptr<upstream::UpstreamFetch>(
      const upstream::UpstreamRequest& request, upstream::FetchHandler& handler)>;

  // The handler must outlive the fetch or destroy it. The constructor does not call the handler. If `origin`
  // is empty, the route must contain an edge, and the fetch fails if no edge returns a usable response.
  PeerFetch(stats::ThreadCounters& counters, std::shared_ptr<WorkerPeerConnections> peers,
            const PeerRoute& route, PeerRequestSpec spec, StartOrigin origin,
            upstream::FetchHandler& handler);
  ~PeerFetch() override;

  // Metadata of a response from another edge. Once on_head() has been called, peer_response() returns it, or
  // nullptr if the origin responded.
  struct PeerResponseInfo {
    wire::PeerResponseHeader fill;
    bool is_same_region = false;  // true if the response came from an edge of this region

    // True if the response came from an edge that was responsible for the key before edges joined or left.
    bool is_from_previous_owner = false;

    // Time between the edge's last heartbeat and its response; added to the response's age.
    std::int64_t delay_ms = 0;
    stats::FetchRoute route = stats::FetchRoute::kPeer;
    std::string_view edge = {};  // the name of the responding edge; points into the PeerTable
  };
  const PeerResponseInfo* peer_response() const { return peer_response_ ? &*peer_response_ : nullptr; }

  // Both functions describe the last edge tried, and are valid once on_error() has been called.
  // - refusal_reason() returns why that edge refused the request, if it did.
  // - is_request_unprocessed() returns true if the request certainly had no effect at the origin.
  std::optional<wire::PeerRefusalReason> refusal_reason() const { return refusal_; }
  bool is_request_unprocessed() const { return is_unprocessed_; }
  // Returns true once the edge has sent a heartbeat or a response. The first heartbeat for a request with a
  // body also calls on_request_writable().
  bool is_acknowledged() const { return !attempts_.empty() && attempts_.back()->has_responded(); }

  // Sends request body bytes. A request with a body must have a route of exactly one edge, and no origin
  // fallback.
  void send_body(std::string_view bytes) override;
  void finish_body(std::string_view trailer_block) override;
  bool can_accept_body_bytes() const override;
  void pause() override;
  void resume() override;
  const upstream::FetchDiagnostics& diagnostics() const override;
  std::optional<Route> last_route() const override;

 private:
  friend class PeerRequestAttempt;
  // Callbacks from the attempts.
  void on_attempt_activity(PeerRequestAttempt& attempt);
  void on_attempt_head(PeerRequestAttempt& attempt, const http::ResponseHead& head,
                       std::optional<std::uint64_t> length, bool no_body);
  void on_attempt_failed(PeerRequestAttempt& attempt, stats::HopEnd end, const Error& error);
  void on_attempt_body(SharedBytes bytes);
  void on_attempt_done(const http::FieldList& trailers);
  upstream::FetchHandler& handler() { return verifier_ ? *verifier_ : handler_; }

  stats::FetchRoute route_kind(const PeerRouteStep& step) const;
  PeerSelector::Peer describe_peer(const PeerRouteStep& step) const;
  void report_head_to_selector(const PeerRequestAttempt& attempt, const http::ResponseHead& head,
                               std::optional<std::uint64_t> length, bool no_body);
  std::optional<Route> route_of(const PeerRequestAttempt& attempt) const;
  void try_next_route_step();
  void send_to_peer(const PeerRouteStep& step);
  void send_to_origin();
  void start_attempt(const PeerRouteStep& step, upstream::UpstreamRequest& request);
  void record_rejection(const http::ResponseHead& head, std::optional<wire::PeerRefusalReason> refusal);
  // Returns true if no edge or origin is left to try.
  bool is_route_exhausted() const { return next_ >= route_.size + (origin_ ? 1 : 0); }
  void arm_hedge_timer(const PeerRequestAttempt& attempt);
  void send_hedged_request();
  void on_long_wait();
  void select_winning_attempt(PeerRequestAttempt& attempt);
  void drop_attempt(PeerRequestAttempt& attempt);
  void verify_body(std::optional<std::uint64_t> length);
  Error handle_digest_failure(wire::BodyRecordError error, std::uint64_t verified_bytes);

  const std::shared_ptr<WorkerPeerConnections> peers_;
  stats::ThreadCounters& counters_;
  const PeerRoute route_;
  PeerRequestSpec spec_;
  const StartOrigin origin_;
  upstream::FetchHandler& handler_;
  // Index of the next step in `route_`; `route_.size` + 1 once the origin has been tried.
  std::size_t next_ = 0;
  std::vector<std::unique_ptr<PeerRequestAttempt>> attempts_;  // the running attempts; at most two
  PeerRequestAttempt* winner_ = nullptr;
  std::optional<PeerResponseInfo> peer_response_;
  // Verifies the winning attempt's body; nullptr if the body has no digests.
  std::unique_ptr<BodyDigestVerifier> verifier_;
  std::optional<wire::PeerRefusalReason> refusal_;
  std::optional<Route> failed_route_;
  bool is_unprocessed_ = false;
  Timer hedge_timer_;
  Timer wait_timer_;
  upstream::FetchDiagnostics no_info_;
};

}  // namespace meridian::edge

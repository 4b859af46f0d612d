#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/peers/digest_verifier.h"
#include "edge/peers/hop_route.h"
#include "edge/peers/peer_view.h"
#include "lib/http/message.h"
#include "lib/net/event_loop.h"
#include "lib/stats/metrics.h"
#include "lib/wire/hop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A request that may be sent to several edges, one after the other, and then to the origin. Owns its memory.
struct PeerRequestSpec {
  PeerRequestSpec(const upstream::Request& to_origin, std::string edge_lines);

  http::Method method;
  std::string method_name;
  std::string path;
  std::string origin_authority;  // empty: the origin's own
  std::string origin_lines;      // header fields for the origin
  std::uint64_t origin_hash;
  std::string edge_authority;
  std::string edge_lines;                            // header fields for edges, without Meridian-Hop
  wire::PeerRequestHeader hop;                       // the role is set for each edge that is asked
  std::shared_ptr<upstream::AttemptTracer> watcher;  // see upstream::Request
  std::uint64_t key_hash = 0;
  // Only a request to a relay can have a body or be an upgrade.
  bool has_body;
  std::optional<std::uint64_t> body_length;
  bool upgrade;
  // Whether the purges that this edge knows allow the use of another edge's answer.
  std::function<bool(const http::ResponseHead& head, const wire::PeerResponseHeader& fill)> is_usable = {};
  // The site's shield, if the route may lead there.
  struct Shield {
    std::string_view region;
    ShieldMonitor* monitor = nullptr;  // nullptr: there is no shield
    std::function<void(bool is_bypassed)> on_change = {};
  };
  Shield shield = {};
};

// A fetch that asks other edges before the origin. The edges of the route are asked one after the other: the
// next one when one fails, or in addition when one is slow (a hedge). The first usable head wins, and other
// attempts are dropped. The handler sees a fetch like any other.
// Owned by the caller that started the fetch; on one loop.
class PeerFetch final : public upstream::Fetch {
 public:
  // Starts the request to the origin.
  using StartOrigin = std::function<std::unique_ptr<upstream::Fetch>(const upstream::Request& request,
                                                                     upstream::FetchHandler& handler)>;

  // The handler must outlive the fetch, or drop it. The constructor does not call the handler. Without an
  // `origin` the route must have an edge, and the fetch fails when none of its edges gives a usable answer.
  PeerFetch(stats::ThreadCounters& counters, std::shared_ptr<WorkerPeers> peers, const PeerRoute& route,
            PeerRequestSpec spec, StartOrigin origin, upstream::FetchHandler& handler);
  ~PeerFetch() override;

  // From on_head() on: the answering edge's statement about its answer; nullptr if the origin answered.
  struct PeerResponseInfo {
    wire::PeerResponseHeader fill;
    bool is_same_region = false;          // from an edge of this region
    bool is_from_previous_owner = false;  // from the key's previous owner
    std::int64_t delay_ms = 0;            // since its last sign of life: the answer may be so old
  };
  const PeerResponseInfo* peer_response() const { return peer_response_ ? &*peer_response_ : nullptr; }

  // From on_error() on, about the last edge that was asked: its reason if it has refused, and whether the
  // request has certainly had no effect at the origin.
  std::optional<wire::PeerRefusalReason> refusal() const { return refusal_; }
  bool is_unprocessed() const { return is_unprocessed_; }

  // A request with a body requires a route of one edge, and no origin.
  void send_body(std::string_view bytes) override;
  void finish_body(std::string_view trailer_block) override;
  bool writable() const override;
  void pause() override;
  void resume() override;
  const upstream::FetchInfo& info() const override;

 private:
  friend class PeerRequestAttempt;
  // The events of one attempt.
  void on_attempt_activity(PeerRequestAttempt& attempt);
  void on_attempt_head(PeerRequestAttempt& attempt, const http::ResponseHead& head,
                       std::optional<std::uint64_t> length, bool no_body);
  void on_attempt_failed(PeerRequestAttempt& attempt, stats::HopEnd end, const Error& error);
  upstream::FetchHandler& handler() { return verifier_ ? *verifier_ : handler_; }

  void try_next_step();
  void send_to_peer(const PeerRouteStep& step);
  void send_to_origin();
  void start_attempt(const PeerRouteStep& step, upstream::Request& request);
  void record_rejection(const http::ResponseHead& head, std::optional<wire::PeerRefusalReason> refusal);
  bool is_shield(const PeerRouteStep& step) const;
  bool check_shield(const PeerRequestAttempt& attempt, int status, const wire::PeerResponseHeader& fill);
  void finish_shield_comparison(bool has_succeeded);
  // Whether no edge or origin is left to ask.
  bool is_route_exhausted() const { return next_ >= route_.size + (origin_ ? 1 : 0); }
  void arm_hedge_timer(const PeerRequestAttempt& attempt);
  void send_hedged_request();
  void select_winner(PeerRequestAttempt& attempt);
  void drop_attempt(PeerRequestAttempt& attempt);
  void verify_body(std::optional<std::uint64_t> length);
  Error report_bad_body(wire::RecordError error, std::uint64_t verified_bytes);

  const std::shared_ptr<WorkerPeers> peers_;
  stats::ThreadCounters& counters_;
  const PeerRoute route_;
  PeerRequestSpec spec_;
  const StartOrigin origin_;
  upstream::FetchHandler& handler_;
  std::size_t next_ = 0;  // of the route; one more when the origin was asked
  std::vector<std::unique_ptr<PeerRequestAttempt>> attempts_;  // two at most
  PeerRequestAttempt* winner_ = nullptr;
  std::optional<PeerResponseInfo> peer_response_;
  std::unique_ptr<DigestVerifier> verifier_;  // of the winner's body; nullptr if that has no digests
  std::optional<wire::PeerRefusalReason> refusal_;
  bool is_unprocessed_ = false;
  bool is_comparing_ = false;  // the shield has failed, and the request is repeated on the next path
  Timer hedge_timer_;
  upstream::FetchInfo no_info_;
};

}  // namespace meridian::edge

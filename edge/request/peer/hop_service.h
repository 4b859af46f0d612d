#pragma once

#include <memory>
#include <optional>
#include <string>

#include "edge/fill/fill.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/caller.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"
#include "edge/store/stored_head.h"
#include "edge/telemetry/request_record.h"
#include "lib/net/event_loop.h"
#include "lib/wire/hop.h"

namespace meridian::edge {

// Serves requests of other edges: admits them, and adds the facts about a response that only edges get
// (docs/peers.md).
class PeerRequestService {
 public:
  PeerRequestService(LoopContext& context, const RequestState& request_state, const RequestOutcome& outcome,
                     Rejection& refusal, RequestSender& caller)
      : context_(context),
        request_state_(request_state),
        outcome_(outcome),
        rejection_(refusal),
        caller_(caller) {}

  // Whether the client claims to be an edge: by its Meridian-Hop field, or by the listener that it came to.
  bool claims_to_be_peer() const {
    return request_state_.head().fields.has(http::FieldId::kMeridianHop) ||
           (request_state_.view->peers && PeerTable::has_verified_certificate(*request_state_.exchange));
  }
  // Accepts the Meridian-Hop field from an edge, and ignores it from any other sender. Returns false if the
  // request is refused.
  bool admit();
  // Leaves the request to another edge.
  Step refuse(wire::PeerRefusalReason refusal);
  // Returns false if this edge is asked as a relay, and knows that it cannot reach the origin either.
  bool admit_fetch() const { return !caller_.is_relayed() || may_reach_origin(); }
  // False: the edge that the fill asks might be waiting for the edge that asks this one; see CollapseHints.
  bool may_wait_for(const Fill& fill) const {
    return caller_.peer_edge() == nullptr ||
           static_cast<std::uint8_t>(caller_.peer_edge()->role) < fill.hints().upstream_role();
  }

  // Tells another edge, if one asks, that its request is being worked on: from now on again and again, until
  // the response begins.
  void start_heartbeats() {
    if (caller_.peer_edge() != nullptr) send_heartbeat();
  }
  // Whether the response carries this edge's metadata about it: for another edge, and for a client that
  // verifies a purge.
  bool needs_metadata_headers() const { return caller_.peer_edge() != nullptr || shows_fill_seq_; }
  void build_metadata_headers(const ObjectMeta& meta, const PurgeCheckResult& judged,
                              const EdgeOnlyFieldsView& own, bool may_keep);
  // The field lines with that metadata.
  const std::string& header_lines() const { return header_lines_; }
  // For an answer of the edge's own, in place of describe().
  void append_refusal_header(std::string& block);
  void reset();
  // The origin may have received a request that is not idempotent, so its failure is not reported as a
  // refusal.
  void forbid_retry() { may_be_retried_ = false; }

 private:
  bool has_valid_purge_verifier() const;
  bool may_reach_origin() const;
  void send_heartbeat();

  LoopContext& context_;
  const RequestState& request_state_;
  const RequestOutcome& outcome_;
  Rejection& rejection_;
  RequestSender& caller_;
  std::optional<wire::PeerRefusalReason> peer_refusal_;
  bool shows_fill_seq_ = false;  // to a client who has purged something; see wire::serialize_verifier()
  bool may_be_retried_ = true;
  std::string header_lines_;
  std::unique_ptr<Timer> heartbeat_timer_;  // made for the first request of an edge
};

}  // namespace meridian::edge

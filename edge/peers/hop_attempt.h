#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "edge/peers/hop_route.h"
#include "lib/stats/metrics.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

class PeerFetch;
class WorkerPeers;

// One request of a HopFetch, to an edge or to the origin. An attempt that has lost may live on until its edge
// answers or times out, so that the edge's health is known: a frozen edge would otherwise never count as
// failed, as another one is always faster. Owned by its HopFetch and then by the PeerView; on one loop.
class PeerRequestAttempt final : public upstream::FetchHandler {
 public:
  // The origin: `step.role` is kNone.
  PeerRequestAttempt(PeerFetch& fetch, WorkerPeers& peers, stats::ThreadCounters& counters,
                     const PeerRouteStep& step, bool is_hedge);
  PeerRequestAttempt(const PeerRequestAttempt&) = delete;
  PeerRequestAttempt& operator=(const PeerRequestAttempt&) = delete;

  void set_fetch(std::unique_ptr<upstream::Fetch> fetch) { fetch_ = std::move(fetch); }
  upstream::Fetch& fetch() { return *fetch_; }
  const upstream::Fetch& fetch() const { return *fetch_; }
  const PeerRouteStep& step() const { return step_; }
  bool is_origin() const { return step_.role == wire::PeerRequestRole::kNone; }
  bool is_hedge() const { return is_hedge_; }
  bool has_responded() const { return has_responded_; }
  // Whether the edge has sent a heartbeat, which it does not when it answers from its cache.
  bool has_sent_heartbeat() const { return has_sent_heartbeat_; }
  // How long the edge had been silent when its last sign of life came.
  std::int64_t silent_ms() const { return silent_ns_ / 1'000'000; }
  // Counts how the attempt has ended; only the first call counts.
  void record_outcome(stats::HopEnd end);
  // The HopFetch no longer waits: the edge's first sign of life, or the deadline for that, ends the attempt;
  // or the end of the answer, if that has begun.
  void detach() { parent_ = nullptr; }

 private:
  void on_informational(const http::ResponseHead& head) override;
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(SharedBytes bytes) override;
  void on_done(const http::FieldList& trailers) override;
  void on_error(const Error& error) override;
  void on_request_writable() override;
  void on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> stream,
                   SharedBytes early) override;

  // The edge has given a sign of life. False: no HopFetch waits, and the attempt is destroyed.
  bool record_peer_activity();

  PeerFetch* parent_;
  WorkerPeers& peers_;
  stats::ThreadCounters& counters_;
  const PeerRouteStep step_;
  const bool is_hedge_;
  std::int64_t last_activity_ns_;  // at first, when it was asked
  std::int64_t silent_ns_ = 0;
  bool has_responded_ = false;
  bool has_sent_heartbeat_ = false;
  bool counted_ = false;
  std::unique_ptr<upstream::Fetch> fetch_;
};

}  // namespace meridian::edge

#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "lib/health/miss_failures.h"
#include "lib/wire/verdict.h"

namespace meridian::health {

struct ClientPort {
  std::uint16_t port = 0;
  std::size_t family = 0;  // an index into wire::ByFamily
  auto operator<=>(const ClientPort&) const = default;
};

// Totals of the first samples of connections.
struct NewConnections {
  std::uint64_t sampled = 0, lossy = 0;
  std::uint64_t delay_ms = 0;  // the sum of the RTTs, and of the waits for accept() and for the first bytes
};

// Running totals of an edge's real clients.
struct ClientTraffic {
  std::uint64_t requests = 0;
  wire::ByFamily<std::uint64_t> sampled = {};  // samples of TCP connections that have sent data
  wire::ByFamily<std::uint64_t> lossy = {};    // those that have retransmitted at least 5 % of it
  std::uint64_t origin_answers = 0, origin_failures = 0;
  std::map<ClientPort, NewConnections> new_connections = {};
  wire::ByFamily<bool> is_probed_by_edges = {};  // true if a probe from another region has just arrived
  std::uint64_t failed_requests = 0;             // those of `requests` that got 5xx or no whole response
  std::uint64_t relay_answers = 0;               // to fetches that could not reach the origin directly
  // Those of `requests` that needed a fetch, and those of them that ended without a whole response.
  std::uint64_t misses = 0, failed_misses = 0;
  bool is_probed_by_serving_edge = false;  // true if the sender of a recent probe serves its usual clients
  // DNS moves the clients of a drained edge away on purpose, so their absence proves nothing.
  bool is_drained = false;

  std::uint64_t connections(std::size_t family) const;  // on all ports
};

enum class Isolation : std::uint8_t {
  kNone,
  kSuspected,  // probes fail, and so do origins or clients, which the fault of one other region explains too
  kIsolated,   // probes fail, and so do the origins
  // Other regions still probe it, its clients lose packets or have gone, or several regions are lost at once.
  kOwnFault,
};

// Compares an edge's clients during an incident, in which its probes fail, with its clients before. Some
// audiences always lose packets, so only a change counts.
class ClientEvidence {
 public:
  // Call once a second.
  void record(const ClientTraffic& totals, bool is_incident);

  // Returns kClientsLosePackets, kGood or kUnknown. The result outlasts the samples, because a failover takes
  // the clients away.
  wire::Connectivity connectivity(std::size_t family) const { return families_[family].connectivity; }
  // Returns true if requests arrived steadily until the incident, and have stopped.
  bool have_clients_vanished() const;
  // Returns true if no request has succeeded for several seconds of the incident, although clients connect.
  bool do_all_requests_fail() const { return failing_seconds_ >= kMinFailingSeconds; }
  // Returns true if that holds, or clients lose packets, or have stayed away for too long for a pause.
  bool do_clients_suffer() const;
  // Returns true if many misses have begun to hang, although the origins may accept connections.
  bool do_misses_hang() const { return misses_.has_risen(); }
  // Returns true if that holds, or all fetches have failed since about the start of the incident or a later
  // time.
  bool have_fetches_failed() const {
    return do_misses_hang() || (is_incident_ && failed_fetch_seconds_ >= 2 && is_fetch_failure_new_);
  }
  // Returns true if all fetches failed well before the incident. The origins then say nothing about this
  // network.
  bool were_origins_down() const { return is_incident_ && !is_fetch_failure_new_; }
  // Returns true if a relay has answered recently, and no request has failed since. An answer is only the
  // head of a response, so hanging misses outweigh it.
  bool is_served_by_relays() const { return relayed_seconds_left_ > 0 && !do_misses_hang(); }
  // Returns true if a client has ever used the family, so that the machine has a route for it.
  bool has_served(std::size_t family) const { return !window_.empty() && window_.back().sampled[family] > 0; }

 private:
  static constexpr int kMinFailingSeconds = 4;
  struct Family {
    // The moving average of the share of lossy samples, in each of the last seconds. Loss is compared with
    // the oldest, because the average follows a fault while the window fills with it.
    std::deque<double> usual_loss = {0};
    wire::Connectivity connectivity = wire::Connectivity::kUnknown;
    int unsampled_seconds = 0;
    int averaged_seconds = 10;  // the span of `usual_loss`, which grows after the start
  };
  std::deque<ClientTraffic> window_;  // totals of the last seconds, none from before the incident
  wire::ByFamily<Family> families_ = {};
  MissFailures misses_;
  std::uint16_t busy_seconds_ = 0;  // one bit for each second with requests, the newest in the lowest bit
  int age_seconds_ = 0;
  bool was_busy_ = false;
  int failed_fetch_seconds_ = 0;  // since the first failure that no answer has followed
  int failing_seconds_ = 0;       // with failed requests, since the last success
  int relayed_seconds_left_ = 0;
  bool is_fetch_failure_new_ = true;
  bool is_incident_ = false;
};

}  // namespace meridian::health

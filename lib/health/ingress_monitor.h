#pragma once

#include <cstdint>

#include "lib/health/client_evidence.h"
#include "lib/health/sparse_arrivals.h"

namespace meridian::health {

// Detects that an edge accepts no connections from outside: the probes of other regions and all clients have
// stopped arriving at the same time. Either alone has other causes, and some of many pauses are long by
// chance, but only one pause begins when the probes end.
class IngressMonitor {
 public:
  // Call once a second.
  void record(const ClientTraffic& totals);
  // Stays true until a probe or a client arrives.
  wire::ByFamily<bool> is_closed() const {
    return {both_.is_closed() || families_[0].is_closed(), both_.is_closed() || families_[1].is_closed()};
  }

 private:
  class Ingress {
   public:
    void record(std::uint64_t total_connections, bool do_clients_ask, bool is_probed);
    bool is_closed() const { return state_ == State::kClosed; }

   private:
    enum class State : std::uint8_t { kUnknown, kProbed, kSuspect, kClosed };
    // ClientTraffic::is_probed_by_edges outlasts the last probe by this time.
    static constexpr int kProbeEvidenceSeconds = 3;

    SparseArrivals arrivals_;  // of all ports
    std::uint64_t connections_ = 0;
    int pause_seconds_ = 0;  // in kSuspect, only those since the last probe
    State state_ = State::kUnknown;
  };

  wire::ByFamily<Ingress> families_;
  Ingress both_;  // has more clients, so that a shorter pause is significant
  std::uint64_t requests_ = 0;
  int seconds_without_request_ = 0;
};

}  // namespace meridian::health

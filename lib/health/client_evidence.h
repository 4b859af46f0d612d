#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "lib/wire/verdict.h"

namespace meridian::health {

// Running totals of an edge's real clients.
struct ClientTraffic {
  std::uint64_t requests = 0;
  wire::ByFamily<std::uint64_t> sampled = {};  // samples of TCP connections that have sent data
  wire::ByFamily<std::uint64_t> lossy = {};    // those that have retransmitted at least 5 % of it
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

 private:
  struct Family {
    double usual_loss = 0;  // moving average of the share of lossy samples
    wire::Connectivity connectivity = wire::Connectivity::kUnknown;
    int averaged_seconds = 10;  // the span of `usual_loss`, which grows after the start
  };
  std::deque<ClientTraffic> window_;  // totals of the last seconds, none from before the incident
  wire::ByFamily<Family> families_ = {};
  std::uint16_t busy_seconds_ = 0;  // one bit for each second with requests, the newest in the lowest bit
  bool was_busy_ = false;
  bool is_incident_ = false;
};

}  // namespace meridian::health

#pragma once

#include <cstdint>
#include <deque>

#include "control-plane/drill/traffic/simulated_client_group.h"

namespace meridian::drill {

// Repeats the requests of one client at each of TrafficSettings::pinned_addresses. Used only on its event
// loop's thread.
class PinnedClients {
 public:
  // Only the addresses of `family` are used. `number` identifies the client in the samples.
  PinnedClients(EventLoop& loop, const TrafficSettings& load, std::uint32_t number,
                const SimulatedClient& client, int family, const SimulatedClientGroup::SampleCallback& done);

  void send_request(std::uint64_t number, std::int64_t planned_us);

 private:
  std::deque<DnsAnswerHistory> answers_;
  std::deque<SimulatedClientGroup> groups_;
};

}  // namespace meridian::drill

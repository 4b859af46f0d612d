#include "control-plane/drill/traffic/pinned_clients.h"

#include <vector>

namespace meridian::drill {

PinnedClients::PinnedClients(EventLoop& loop, const TrafficSettings& load, std::uint32_t number,
                             const SimulatedClient& client, int family,
                             const SimulatedClientGroup::SampleCallback& done) {
  for (std::size_t i = 0; i < load.pinned_addresses.size(); ++i) {
    if (load.pinned_addresses[i].family() != family) continue;
    answers_.emplace_back(0).record_answer(0, {load.pinned_addresses[i]}, 0);
    const auto mark = [done, i](RequestSample sample) {
      sample.pinned_address = static_cast<std::uint16_t>(i + 1);
      done(sample);
    };
    groups_.emplace_back(loop, load,
                         std::vector<const DnsAnswerHistory*>(load.servers.size(), &answers_.back()), mark);
    groups_.back().add_client(number, client);
  }
}

void PinnedClients::send_request(std::uint64_t number, std::int64_t planned_us) {
  for (SimulatedClientGroup& group : groups_) group.send_request(number, planned_us);
}

}  // namespace meridian::drill

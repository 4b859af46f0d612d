#include "control-plane/steering/usable_addresses.h"

#include <algorithm>
#include <string>

namespace meridian::control::steering {

std::vector<SocketAddress> usable_addresses(const Region& region, int family, std::string_view site) {
  std::vector<SocketAddress> serving, draining;
  for (const SocketAddress& address : region.addresses) {
    if (address.family() != family) continue;
    const std::string ip = region.faults.empty() ? std::string() : address.ip();
    bool is_draining = false, is_out = false;
    for (const wire::AddressFault& fault : region.faults) {
      if (fault.address != ip || (!fault.site.empty() && fault.site != site)) continue;
      (fault.state == wire::AddressFaultState::kDraining ? is_draining : is_out) = true;
    }
    if (!is_out) (is_draining ? draining : serving).push_back(address);
  }
  return serving.empty() ? draining : serving;
}

double usable_capacity_fraction(const Region& region) {
  for (const int family : {AF_INET, AF_INET6}) {
    const std::size_t usable = usable_addresses(region, family, {}).size();
    const auto all = std::count_if(region.addresses.begin(), region.addresses.end(),
                                   [family](const SocketAddress& each) { return each.family() == family; });
    if (usable > 0) return static_cast<double>(usable) / static_cast<double>(all);
  }
  return 1;
}

}  // namespace meridian::control::steering

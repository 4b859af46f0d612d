#include "control-plane/dns/effective_drains.h"

namespace meridian::name_server {

void EffectiveDrains::set_logged(wire::LoggedDrains logged) {
  // A node without a leader may know less than a neighbour.
  if (logged.era != newest_.era || logged.seq >= newest_.seq) newest_ = logged;
  own_.logged = std::move(logged);
  update();
}

void EffectiveDrains::set_local(wire::Drains local) {
  own_.local = std::move(local);
  update();
}

void EffectiveDrains::set_neighbours(std::optional<std::vector<wire::DrainState>> neighbours) {
  if (!neighbours) newest_ = own_.logged;
  neighbours_ = std::move(neighbours).value_or(std::vector<wire::DrainState>());
  for (const wire::DrainState& each : neighbours_) {
    if (each.logged.era == newest_.era && each.logged.seq > newest_.seq) newest_ = each.logged;
  }
  update();
}

void EffectiveDrains::update() {
  std::vector<wire::DrainState> servers = neighbours_;
  servers.push_back(own_);
  wire::Drains drains = newest_.regions;
  wire::merge_drains(own_.local, drains);
  wire::merge_drains(wire::find_common_drains(servers), drains);
  // The other name servers have already moved the clients of a drain that this one has missed.
  for (auto& [region, drain] : drains)
    drain.at_once = drain.at_once || (!own_.logged.regions.contains(region) && !own_.local.contains(region));
  const bool differs_from_log = !own_.local.empty() || drains != own_.logged.regions;
  if (published_ == std::pair(drains, differs_from_log)) return;
  published_ = {drains, differs_from_log};
  changed_(drains, differs_from_log);
}

}  // namespace meridian::name_server

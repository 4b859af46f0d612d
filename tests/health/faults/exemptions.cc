#include "tests/health/faults/exemptions.h"

#include <algorithm>

namespace meridian::faults {

AvailableEvidence::AvailableEvidence(const GroundTruth& truth, HostId name_server)
    : truth_(truth), fleet_(truth.fleet()), name_server_(name_server) {
  for (const HostId edge : fleet_.edges) {
    if (truth_.has_site(edge, Site::kShop) && hears(edge)) observers_.push_back(edge);
  }
  for (const HostId server : fleet_.name_servers) {
    if (server == name_server_ || (responds(truth_.state_of(server)) && hears(server)))
      observers_.push_back(server);
  }
}

bool AvailableEvidence::carries_reports(const Flow& flow) const {
  return truth_.exchange(flow) != Quality::kFailed;
}

bool AvailableEvidence::hears(HostId observer) const {
  if (fleet_.hosts[observer].role == Role::kNameServer &&
      carries_reports({observer, name_server_, kGossipPort, Family::kIpv4, Protocol::kUdp}))
    return true;
  const auto reaches_control_plane = [this](HostId host) {
    return std::any_of(fleet_.control_nodes.begin(), fleet_.control_nodes.end(), [&](HostId node) {
      return truth_.has_quorum(node) && carries_reports({host, node, kControlPort});
    });
  };
  return reaches_control_plane(observer) && reaches_control_plane(name_server_);
}

bool AvailableEvidence::is_credible(HostId observer, HostId edge, const Service& service) const {
  bool has_reference = false;
  for (HostId other = 0; other < fleet_.clients; ++other) {
    const Host& host = fleet_.hosts[other];
    if (host.place == fleet_.place_of(observer) || host.place == fleet_.place_of(edge)) continue;
    if (host.role != Role::kEdge && host.role != Role::kOrigin) continue;
    has_reference = true;
    const Flow flow = host.role == Role::kEdge ? Flow{observer, other, service.port, service.family}
                                               : Flow{observer, other, kOriginPort};
    if (truth_.exchange(flow) == Quality::kGood) return true;
  }
  return !has_reference;
}

bool AvailableEvidence::shows_any_impairment(HostId edge, const Service& service) const {
  for (HostId host = 0; host < fleet_.origin; ++host) {
    if (truth_.request(host, edge, service) != Quality::kGood) return true;
  }
  // The edge sees the retransmissions of the clients that can connect.
  const Flow clients{fleet_.clients, edge, service.port, service.family};
  return truth_.connects(clients) && truth_.exchange(clients) != Quality::kGood;
}

std::optional<Exemption> AvailableEvidence::exemption(HostId edge, const Service& service) const {
  // Places count once, however many observers they have.
  HostSet failed, impaired, served, good;
  for (const HostId observer : observers_) {
    const std::size_t place = fleet_.place_of(observer);
    const Quality path = truth_.exchange({observer, edge, service.port, service.family});
    const Quality seen = truth_.request(observer, edge, service);
    // Success inside a region says nothing about the way in.
    if (place == fleet_.place_of(edge) && (seen == Quality::kGood || observer < fleet_.edges.size()))
      continue;
    if (path != Quality::kGood && !is_credible(observer, edge, service)) continue;
    (seen == Quality::kFailed ? failed : served).set(place);
    (seen == Quality::kGood ? good : impaired).set(place);
  }
  if (truth_.request(fleet_.clients, edge, service) != Quality::kFailed)
    return impaired.count() > good.count() ? std::optional(Exemption::kOnlyObserversFail) : std::nullopt;
  if (failed.count() > served.count()) return std::nullopt;
  return served.any() ? Exemption::kOnlyClientsFail : Exemption::kNoWitness;
}

}  // namespace meridian::faults

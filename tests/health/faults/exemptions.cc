#include "tests/health/faults/exemptions.h"

#include <algorithm>

namespace meridian::faults {

AvailableEvidence::AvailableEvidence(const GroundTruth& truth, HostId name_server)
    : truth_(truth),
      fleet_(truth.fleet()),
      name_server_(name_server),
      is_configured_(truth.is_configured(name_server)) {
  for (const HostId edge : fleet_.edges) {
    if (truth_.has_site(edge, Site::kShop) && hears(edge)) observers_.push_back(edge);
  }
  for (const HostId server : fleet_.name_servers) {
    if (truth_.is_configured(server) && (server == name_server_ || hears(server)))
      observers_.push_back(server);
  }
}

bool AvailableEvidence::carries_reports(const Flow& flow) const {
  return truth_.exchange(flow) != Quality::kFailed;
}

bool AvailableEvidence::hears(HostId observer) const {
  // A name server starts with the verdicts that the control plane has reached without it.
  if (!is_configured_) return truth_.reaches_control_plane(observer);
  if (truth_.reaches_control_plane(observer) && truth_.reaches_control_plane(name_server_)) return true;
  if (fleet_.hosts[observer].role == Role::kNameServer)
    return carries_reports({observer, name_server_, kGossipPort, Family::kIpv4, Protocol::kUdp});
  // An edge's answer to a probe has its report.
  return std::ranges::any_of(fleet_.families, [&](Family family) {
    return std::ranges::any_of(fleet_.ports, [&](std::uint16_t port) {
      return carries_reports({name_server_, observer, port, family});
    });
  });
}

bool AvailableEvidence::fetches(HostId host) const {
  return truth_.connects({host, fleet_.origin, kOriginPort});
}

bool AvailableEvidence::is_credible(HostId observer, HostId edge, const Service& service) const {
  // The fleet knows that an edge which reports and fetches is better than a region without origins.
  if (!fetches(observer) && fetches(edge) && std::ranges::count(observers_, edge) > 0) return false;
  // An observer that cannot reach the edges next to it has a fault of its own.
  const auto is_cut_off = [&](HostId near) {
    return fleet_.place_of(near) == fleet_.place_of(observer) && responds(truth_.state_of(near)) &&
           truth_.exchange({observer, near, service.port, service.family}) == Quality::kFailed;
  };
  if (fleet_.hosts[observer].role == Role::kNameServer && std::ranges::any_of(fleet_.edges, is_cut_off) &&
      std::ranges::none_of(fleet_.edges, [&](HostId each) {
        return truth_.exchange({observer, each, service.port, service.family}) != Quality::kFailed;
      }))
    return false;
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

bool AvailableEvidence::has_witness_of_service(HostId edge, const Service& service) const {
  return std::ranges::any_of(observers_, [&](HostId observer) {
    return observer == edge || truth_.request(observer, edge, service) != Quality::kFailed;
  });
}

bool AvailableEvidence::hears_of_clients(HostId edge) const {
  return std::ranges::any_of(observers_, [&](HostId each) {
    return each == edge ||
           (fleet_.hosts[each].role == Role::kNameServer && fleet_.place_of(each) == fleet_.place_of(edge) &&
            carries_reports({each, edge, fleet_.ports.front()}));
  });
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
  const bool do_clients_fail = truth_.request(fleet_.clients, edge, service) == Quality::kFailed;
  const bool do_clients_get_errors = do_clients_fail && truth_.exchange({fleet_.clients, edge, service.port,
                                                                         service.family}) == Quality::kGood;
  for (const HostId observer : observers_) {
    const std::size_t place = fleet_.place_of(observer);
    const Quality path = truth_.exchange({observer, edge, service.port, service.family});
    const Quality seen = truth_.request(observer, edge, service);
    // Success inside a region says nothing about the way in.
    if (place == fleet_.place_of(edge) && (seen == Quality::kGood || observer < fleet_.edges.size()))
      continue;
    // Without clients that vanish, a region cannot tell its isolation from the death of everything else.
    if (place == fleet_.place_of(edge) && truth_.is_quiet() && !is_credible(observer, edge, service))
      continue;
    if (path != Quality::kGood && !is_credible(observer, edge, service)) continue;
    // If clients reach the edge, a failed path shows nothing of the errors that they get there.
    if (path == Quality::kFailed && do_clients_get_errors) continue;
    (seen == Quality::kFailed ? failed : served).set(place);
    (seen == Quality::kGood ? good : impaired).set(place);
  }
  if (!do_clients_fail)
    return impaired.count() > good.count() ? std::optional(Exemption::kOnlyObserversFail) : std::nullopt;
  if (failed.count() > served.count()) return std::nullopt;
  // An edge knows that it has no origin, and that it reaches none of the edges that have one.
  const auto is_relay = [&](HostId each) {
    return fleet_.hosts[each].role == Role::kEdge && fleet_.place_of(each) != fleet_.place_of(edge) &&
           fetches(each);
  };
  const auto is_reached = [&](HostId each) {
    return is_relay(each) && std::ranges::any_of(fleet_.families, [&](Family family) {
             return std::ranges::any_of(fleet_.ports, [&](std::uint16_t port) {
               return truth_.connects({edge, each, port, family});
             });
           });
  };
  if (std::ranges::count(observers_, edge) > 0 && !fetches(edge) &&
      truth_.exchange({fleet_.clients, edge, service.port, service.family}) == Quality::kGood &&
      std::ranges::any_of(observers_, is_relay) && std::ranges::none_of(fleet_.edges, is_reached))
    return std::nullopt;
  return served.any() ? Exemption::kOnlyClientsFail : Exemption::kNoWitness;
}

}  // namespace meridian::faults

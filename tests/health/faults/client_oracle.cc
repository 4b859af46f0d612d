#include "tests/health/faults/client_oracle.h"

#include <algorithm>

namespace meridian::faults {

ClientOracle::ClientOracle(const Schedule& schedule, HostId name_server, Outcome& outcome)
    : schedule_(schedule),
      fleet_(schedule.fleet),
      name_server_(name_server),
      outcome_(outcome),
      endpoints_(8 * fleet_.edges.size()) {
  for (std::size_t region = 0; region < fleet_.regions; ++region)
    edges_of_region_.push_back(fleet_.hosts_in(region) & fleet_.hosts_with(Role::kEdge));
}

std::size_t ClientOracle::index_of(HostId edge, const Service& service) const {
  return 8 * edge + 4 * static_cast<std::size_t>(service.site) +
         2 * static_cast<std::size_t>(service.family) + (service.port == kHttpsPort ? 1 : 0);
}

const ClientOracle::Endpoint& ClientOracle::endpoint(HostId edge, const Answer& answer,
                                                     std::uint16_t port) const {
  return endpoints_[index_of(edge, {answer.site, answer.family, port})];
}

void ClientOracle::update(std::int64_t now_ms) {
  const GroundTruth truth(schedule_, now_ms);
  const AvailableEvidence evidence(truth, name_server_);
  is_reachable_ = responds(truth.state_of(name_server_)) &&
                  truth.connects({fleet_.clients, name_server_, kDnsPort, Family::kIpv4, Protocol::kUdp});
  const auto update_endpoint = [&](HostId edge, const Service& service) {
    Endpoint& point = endpoints_[index_of(edge, service)];
    std::optional<Exemption> exemption = evidence.exemption(edge, service);
    // An edge that has seemed to fail does not seem to work just because its accusers have become isolated.
    if (!exemption && point.last_exemption == Exemption::kOnlyObserversFail &&
        truth.request(fleet_.clients, edge, service) != Quality::kFailed &&
        !evidence.has_witness_of_service(edge, service))
      exemption = point.last_exemption;
    point.quality = truth.request(fleet_.clients, edge, service);
    const bool fails = point.quality == Quality::kFailed, works = point.quality == Quality::kGood;
    // The loss of its witnesses is no reason to forget a failure that the fleet has had time to find.
    const bool is_remembered =
        exemption == Exemption::kNoWitness && is_overdue(point.fails_evidently, now_ms);
    point.fails.set(fails, now_ms);
    point.fails_evidently.set(fails && (!exemption || is_remembered), now_ms);
    point.works.set(works, now_ms);
    point.works_evidently.set(works && !exemption, now_ms);
    const auto [best, worst] = truth.paths_from_outside(edge, service);
    const bool has_clients = truth.connects({fleet_.clients, edge, service.port, service.family});
    point.has_had_clients = point.has_had_clients || has_clients;
    // Only the loss of its clients tells a closed region from the others' lost egress.
    point.is_closed_evidently.set(best == Quality::kFailed && !has_clients && point.has_had_clients &&
                                      !truth.is_quiet() && evidence.hears_of_clients(edge),
                                  now_ms);
    point.has_served_hits =
        point.has_served_hits && worst == Quality::kGood && truth.has_site(edge, service.site);
    if (exemption) point.last_exemption = exemption;
    point.was_impaired = point.was_impaired || !works;
    point.was_suspect = point.was_suspect || evidence.shows_any_impairment(edge, service);
  };
  for (const HostId edge : fleet_.edges) {
    for (const Family family : fleet_.families) {
      for (const std::uint16_t port : fleet_.ports) {
        for (const Site site : {Site::kShop, Site::kNews}) update_endpoint(edge, {site, family, port});
      }
    }
  }
}

void ClientOracle::check(const Answer& answer, std::int64_t now_ms) {
  if (!is_reachable_) return;
  if (answer.edges.none()) return check_empty_answer(answer, now_ms);
  check_departure(answer, now_ms);
  for (const std::uint16_t port : fleet_.ports) count_request(answer, port);
  for (const HostId edge : fleet_.edges) {
    for (const std::uint16_t port : fleet_.ports) check_failover(answer, edge, port, now_ms);
  }
  if (answer.home == schedule_.drained) return;
  if ((answer.edges & ~edges_of_region_[answer.home]).any())
    check_move(answer, now_ms);
  else if (schedule_.culprit && answer.home != schedule_.culprit)
    check_omissions(answer, now_ms);
  if (schedule_.has_hits) check_loss_of_hits(answer, now_ms);
  if (schedule_.last_region && now_ms >= schedule_.takeover_ms.value_or(0) &&
      (answer.edges & ~edges_of_region_[*schedule_.last_region]).any()) {
    if (answer.home == schedule_.last_region)
      add_violation("left-the-last-region", answer, now_ms);
    else if (schedule_.takeover_ms)
      add_violation("missed-the-last-region", answer, now_ms);
  }
  if (now_ms >= schedule_.end_ms + kReturnMs && !is_at_home(answer))
    add_violation("never-returned", answer, now_ms);
}

void ClientOracle::count_request(const Answer& answer, std::uint16_t port) {
  HostSet working, failing;
  for (const HostId edge : fleet_.edges) {
    working[edge] = endpoint(edge, answer, port).quality == Quality::kGood;
    failing[edge] = endpoint(edge, answer, port).quality == Quality::kFailed;
  }
  const auto share_at = [&answer](const HostSet& edges) {
    return static_cast<double>((answer.edges & edges).count()) / static_cast<double>(answer.edges.count());
  };
  const HostSet& home = edges_of_region_[answer.home];
  ++outcome_.cost.requests;
  if (working.any()) outcome_.cost.failed += share_at(failing);
  if ((working & home).any() && answer.home != schedule_.drained) outcome_.cost.displaced += share_at(~home);
}

// Only IPv6 may be withheld, and not if one of its addresses works and has shown that for long enough.
void ClientOracle::check_empty_answer(const Answer& answer, std::int64_t now_ms) {
  const auto serves = [&](HostId edge) {
    return std::ranges::all_of(fleet_.ports, [&](std::uint16_t port) {
      const Endpoint& point = endpoint(edge, answer, port);
      return is_overdue(point.works_evidently, now_ms) || (!point.was_impaired && !point.last_exemption);
    });
  };
  if (answer.family == Family::kIpv4 || std::ranges::any_of(fleet_.edges, serves))
    add_violation("empty-answer", answer, now_ms);
}

// An address that has failed for 30 s must be out of the answers if another one has worked for as long.
void ClientOracle::check_failover(const Answer& answer, HostId edge, std::uint16_t port,
                                  std::int64_t now_ms) {
  const Endpoint& given = endpoint(edge, answer, port);
  if (!is_overdue(given.fails, now_ms)) return;
  std::optional<Exemption> exemption;
  for (const HostId other : fleet_.edges) {
    bool is_better = true;
    std::optional<Exemption> doubt =
        is_overdue(given.fails_evidently, now_ms) ? std::nullopt : given.last_exemption;
    // One answer serves all ports, so the other address must also work wherever the given one does.
    for (const std::uint16_t each : fleet_.ports) {
      if (each != port && is_overdue(endpoint(edge, answer, each).fails_evidently, now_ms)) continue;
      const Endpoint& alternative = endpoint(other, answer, each);
      is_better = is_better && is_overdue(alternative.works, now_ms);
      if (!doubt && !is_overdue(alternative.works_evidently, now_ms)) doubt = alternative.last_exemption;
    }
    if (!is_better) continue;
    exemption = doubt;
    if (doubt) continue;
    outcome_.required_failover = true;
    if (answer.edges[edge]) add_violation("not-failed-over", answer, now_ms);
    return;
  }
  if (exemption && answer.edges[edge]) outcome_.exemptions.insert(*exemption);
}

// Clients must stay in a region that has an address which has always served them.
void ClientOracle::check_move(const Answer& answer, std::int64_t now_ms) {
  bool could_stay = false, must_stay = false, is_harmed = false, lacks_evidence = false;
  for (const HostId edge : fleet_.edges) {
    bool has_served = fleet_.place_of(edge) == answer.home, was_evident = true;
    bool was_never_suspect = has_served;
    for (const std::uint16_t port : fleet_.ports) {
      const Endpoint& point = endpoint(edge, answer, port);
      has_served = has_served && !point.was_impaired;
      was_never_suspect = was_never_suspect && !point.was_suspect;
      was_evident = was_evident && !point.last_exemption;
      is_harmed = is_harmed || (answer.edges[edge] && point.quality != Quality::kGood);
    }
    lacks_evidence = lacks_evidence || was_never_suspect;
    could_stay = could_stay || has_served;
    must_stay = must_stay || (has_served && was_evident);
  }
  if (must_stay)
    add_violation(is_harmed ? "moved-to-worse" : "moved-without-cause", answer, now_ms);
  else if (lacks_evidence)
    add_violation("moved-without-evidence", answer, now_ms);
  else if (could_stay)
    outcome_.exemptions.insert(Exemption::kOnlyObserversFail);
}

// A region that keeps its clients must also keep each address that has always served them.
void ClientOracle::check_omissions(const Answer& answer, std::int64_t now_ms) {
  for (const HostId edge : fleet_.edges) {
    const auto has_evidently_served = [&](std::uint16_t port) {
      const Endpoint& point = endpoint(edge, answer, port);
      return !point.was_impaired && !point.last_exemption;
    };
    if (fleet_.place_of(edge) == answer.home && !answer.edges[edge] &&
        std::ranges::all_of(fleet_.ports, has_evidently_served))
      add_violation("left-out-without-cause", answer, now_ms);
  }
}

// An edge without origins still serves its cache, so its clients must not be sent where nobody can connect.
void ClientOracle::check_loss_of_hits(const Answer& answer, std::int64_t now_ms) {
  bool has_hits_at_home = false, is_lost = false;
  for (const HostId edge : fleet_.edges) {
    bool has_served_hits = true, is_closed = true;
    for (const std::uint16_t port : fleet_.ports) {
      has_served_hits = has_served_hits && endpoint(edge, answer, port).has_served_hits;
      is_closed = is_closed && is_overdue(endpoint(edge, answer, port).is_closed_evidently, now_ms);
    }
    if (fleet_.place_of(edge) == answer.home)
      has_hits_at_home = has_hits_at_home || has_served_hits;
    else
      is_lost = is_lost || (answer.edges[edge] && is_closed);
  }
  if (has_hits_at_home && is_lost) add_violation("moved-from-hits-to-nothing", answer, now_ms);
}

void ClientOracle::check_departure(const Answer& answer, std::int64_t now_ms) {
  if (const auto left = schedule_.must_leave;
      left && now_ms >= left->second && (answer.edges & edges_of_region_[left->first]).any())
    add_violation("kept-the-failing-region", answer, now_ms);
}

void ClientOracle::add_violation(const std::string& kind, const Answer& answer, std::int64_t now_ms) {
  if (outcome_.violations.contains(kind)) return;
  outcome_.violations[kind] = "at " + std::to_string(now_ms / 1000) + " s " +
                              fleet_.hosts[name_server_].name + " sends " + describe(answer, fleet_);
}

std::string describe(const Answer& answer, const Topology& fleet) {
  std::string text =
      fleet.place_name(answer.home) + "/" + name_of(answer.site) + "/" + name_of(answer.family) + " to";
  for (const HostId edge : fleet.edges) {
    if (answer.edges[edge]) text.append(" ").append(fleet.hosts[edge].name);
  }
  return text;
}

}  // namespace meridian::faults

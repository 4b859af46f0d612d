#include "control-plane/problems/name_server_roster.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <utility>

namespace meridian::control {
namespace {

using NameServerState = NameServerStatus::State;

bool has_address(const std::vector<std::string>& addresses, const std::string& ip) {
  return std::find(addresses.begin(), addresses.end(), ip) != addresses.end();
}

std::size_t count_name_servers(const std::vector<NameServerStatus>& servers, NameServerState state) {
  return static_cast<std::size_t>(std::count_if(
      servers.begin(), servers.end(), [state](const NameServerStatus& each) { return each.state == state; }));
}

void mark_name_server_dead(NameServerStatus& server, const FleetProblem& evidence) {
  if (server.state != NameServerState::kDead) server.since_ms = evidence.began_ms.value_or(0);
  server.state = NameServerState::kDead;
}

void add_old_geo_files(const std::string& server, const wire::NameServerReport& report,
                       std::vector<FleetProblem>& problems) {
  for (const wire::NameServerReport::OldGeoFile& old : report.old_geo_files) {
    auto same = std::find_if(problems.begin(), problems.end(), [&](const FleetProblem& each) {
      return each.is(wire::ProblemKind::kGeoFileOld) && each.subject == old.file;
    });
    if (same == problems.end())
      same = problems.insert(same, make_fleet_problem(wire::ProblemKind::kGeoFileOld, old.file, old.cause));
    same->add_detail("The name server " + server + " uses the file.");
  }
}

void add_removed_names(const wire::NameServerReport& report, std::vector<FleetProblem>& problems) {
  const auto add_once = [&problems](FleetProblem problem) {
    problem.remedy = "If a site or the zone was renamed, point each host's CNAME to the new name. ";
    if (!std::ranges::contains(problems, problem.identity(), &FleetProblem::identity))
      problems.push_back(std::move(problem));
  };
  for (const std::string& name : report.removed_names) {
    add_once(make_fleet_problem(
        wire::ProblemKind::kHostNotServed, name,
        "A configuration change removed " + name + " from the zone, and resolvers still ask for it."));
  }
  if (report.former_names.empty()) return;
  FleetProblem kept = make_fleet_problem(wire::ProblemKind::kProgramImpaired, "name servers",
                                         "The name servers answer for names that the configuration has "
                                         "removed, but one that joins later will not.");
  kept.scope = "former names";
  kept.detail = "Resolvers still ask for " + join_problem_names(report.former_names) + ".";
  add_once(std::move(kept));
}

constexpr std::string_view kLocalDrainCause = "The region was drained without the control plane.";

void add_local_drains(const std::string& server, const wire::NameServerReport& report,
                      std::vector<FleetProblem>& problems) {
  for (const auto& drain : report.drains) {
    const std::string& region = drain.first;
    auto same = std::find_if(problems.begin(), problems.end(), [&](const FleetProblem& each) {
      return each.is(wire::ProblemKind::kRegionWithheld) && each.subject == region;
    });
    if (same == problems.end())
      same = problems.insert(same, make_fleet_problem(wire::ProblemKind::kRegionWithheld, region,
                                                      std::string(kLocalDrainCause)));
    same->regions = {region};
    same->add_detail("The name server " + server + " drains it.");
  }
}

// Name servers act on their own count of the votes, also while the leader records no verdict.
void add_own_verdicts(const std::string& server, const wire::NameServerReport& report,
                      std::vector<FleetProblem>& problems) {
  const std::string sentence = "The name server " + server + " treats it as dead.";
  for (FleetProblem& each : problems) {
    if (!each.is(wire::ProblemKind::kRegionInDoubt) ||
        std::ranges::count(report.dead_regions, each.subject) == 0)
      continue;
    each.cause = "The log has no verdict on the region, but name servers count the votes themselves.";
    each.add_detail(sentence);
  }
}

FleetProblem make_all_dead_problem(const std::vector<NameServerStatus>& servers) {
  std::vector<std::string> names;
  std::int64_t last_ms = 0;
  for (const NameServerStatus& server : servers) {
    if (server.state != NameServerState::kDead) continue;
    names.push_back(server.name);
    last_ms = std::max(last_ms, server.since_ms);
  }
  FleetProblem problem = make_fleet_problem(
      wire::ProblemKind::kNameServersDead, "",
      "Every name server has stopped answering or reporting: " + join_problem_names(names) + ".");
  if (last_ms > 0) problem.began_ms = last_ms;
  return problem;
}

}  // namespace

std::string_view name_of(NameServerStatus::State state) {
  constexpr std::array<std::string_view, 3> kNames = {"up", "dead", "unknown"};
  return kNames[static_cast<std::size_t>(state)];
}

void NameServerRoster::set_declared(std::vector<DeclaredNameServer> declared, std::int64_t now_ms) {
  if (declared == declared_) return;
  // Silent processes that belong to a server only for lack of a choice must not pass to its successor.
  std::erase_if(processes_, [&](const auto& each) {
    const std::size_t index = declared_index_of(each.second);
    return is_silent(each.second, now_ms) &&
           (index == declared_.size() ||
            std::find(declared.begin(), declared.end(), declared_[index]) == declared.end());
  });
  declared_ = std::move(declared);
  declared_ms_ = now_ms;
}

NameServerRoster::Process* NameServerRoster::touch_process(const std::string& key, const std::string& peer_ip,
                                                           std::int64_t now_ms, std::int64_t wall_ms) {
  if (processes_.size() >= kMaxProcesses && !processes_.contains(key)) {
    const auto oldest =
        std::min_element(processes_.begin(), processes_.end(),
                         [](const auto& a, const auto& b) { return a.second.heard_ms < b.second.heard_ms; });
    if (!is_silent(oldest->second, now_ms)) return nullptr;
    processes_.erase(oldest);
  }
  const auto [at, is_new] = processes_.try_emplace(key);
  Process& process = at->second;
  if (is_new || is_silent(process, now_ms)) process.up_since_ms = wall_ms;
  process.peer_ip = peer_ip;
  process.heard_ms = now_ms;
  process.heard_wall_ms = wall_ms;
  return &process;
}

std::vector<std::string> NameServerRoster::record_heartbeat(const std::string& peer_ip,
                                                            wire::NameServerReport report,
                                                            std::int64_t now_ms, std::int64_t wall_ms) {
  const std::string key =
      peer_ip + ' ' + report.host + ' ' + (report.listen.empty() ? "" : report.listen.front());
  std::vector<std::string> restored = remove_restored_drains(report, wall_ms);
  if (Process* const process = touch_process(key, peer_ip, now_ms, wall_ms)) {
    if (report.sent_ms > 0) process->clock.record(report.sent_ms - wall_ms);
    process->report = std::move(report);
  }
  return restored;
}

void NameServerRoster::record_restore(const std::string& region, std::int64_t wall_ms) {
  restored_at_ms_[region] = wall_ms;
  for (auto& [key, process] : processes_) remove_restored_drains(process.report, process.heard_wall_ms);
}

std::vector<std::string> NameServerRoster::remove_restored_drains(wire::NameServerReport& report,
                                                                  std::int64_t sent_wall_ms) const {
  std::vector<std::string> restored;
  for (const auto& [region, age_ms] : report.drains) {
    const auto restore = restored_at_ms_.find(region);
    if (restore != restored_at_ms_.end() && sent_wall_ms - age_ms <= restore->second)
      restored.push_back(region);
  }
  for (const std::string& region : restored) report.drains.erase(region);
  return restored;
}

void NameServerRoster::record_registration(const std::string& peer_ip, std::int64_t now_ms,
                                           std::int64_t wall_ms) {
  if (is_declared(peer_ip)) touch_process(peer_ip, peer_ip, now_ms, wall_ms);
}

bool NameServerRoster::is_declared(const std::string& ip) const {
  return std::ranges::any_of(declared_, [&](const auto& each) { return has_address(each.addresses, ip); });
}

std::string NameServerRoster::name_of_process(const Process& process) const {
  const std::size_t index = declared_index_of(process);
  if (index < declared_.size()) return declared_[index].name;
  return process.report.host.empty() ? process.peer_ip : process.report.host;
}

std::map<std::string, ClockOffset> NameServerRoster::clocks(std::int64_t now_ms) const {
  std::map<std::string, ClockOffset> by_name;
  for (const auto& [key, process] : processes_) {
    if (sends_heartbeats(key, process, now_ms)) by_name.emplace(name_of_process(process), process.clock);
  }
  return by_name;
}

std::size_t NameServerRoster::declared_index_of(const Process& process) const {
  if (declared_.size() == 1) return 0;
  // The listening addresses come first: several servers on one machine have the same source address.
  auto found = std::find_if(declared_.begin(), declared_.end(), [&](const DeclaredNameServer& server) {
    return std::any_of(process.report.listen.begin(), process.report.listen.end(),
                       [&](const std::string& ip) { return has_address(server.addresses, ip); });
  });
  if (found == declared_.end()) {
    found = std::find_if(declared_.begin(), declared_.end(), [&](const DeclaredNameServer& server) {
      return has_address(server.addresses, process.peer_ip) || server.name == process.report.host;
    });
  }
  return static_cast<std::size_t>(found - declared_.begin());
}

void NameServerRoster::forget_replaced_processes(std::int64_t now_ms) {
  std::set<std::size_t> declared_up;
  std::size_t others_up = 0;
  for (const auto& [key, process] : processes_) {
    if (is_silent(process, now_ms)) continue;
    if (const std::size_t index = declared_index_of(process); index < declared_.size()) {
      declared_up.insert(index);
    } else {
      ++others_up;
    }
  }
  const bool is_complete = declared_up.size() + others_up >= declared_.size();
  std::erase_if(processes_, [&](const auto& each) {
    const std::size_t index = declared_index_of(each.second);
    return is_silent(each.second, now_ms) &&
           (index < declared_.size() ? declared_up.contains(index) : is_complete);
  });
}

std::vector<NameServerStatus> NameServerRoster::list_by_heartbeats(std::vector<FleetProblem>& problems,
                                                                   std::int64_t now_ms) const {
  std::vector<NameServerStatus> servers;
  servers.reserve(declared_.size());
  for (const DeclaredNameServer& declared : declared_) servers.push_back({declared.name, declared.addresses});
  for (const auto& [key, process] : processes_) {
    const std::size_t index = declared_index_of(process);
    if (index == declared_.size()) servers.push_back({name_of_process(process)});
    NameServerStatus& server = index == declared_.size() ? servers.back() : servers[index];
    if (server.addresses.empty()) server.addresses = {process.peer_ip};
    if (!is_silent(process, now_ms)) {
      const bool is_known_up = server.state == NameServerState::kUp;
      server.since_ms = is_known_up ? std::min(server.since_ms, process.up_since_ms) : process.up_since_ms;
      server.state = NameServerState::kUp;
      add_old_geo_files(server.name, process.report, problems);
      if (!process.report.geo_gap.empty())
        problems.push_back(
            make_fleet_problem(wire::ProblemKind::kClientsNotLocated, server.name, process.report.geo_gap));
      add_removed_names(process.report, problems);
      add_local_drains(server.name, process.report, problems);
      add_own_verdicts(server.name, process.report, problems);
      for (const std::string& cause : process.report.impairments) {
        problems.push_back(make_fleet_problem(wire::ProblemKind::kProgramImpaired, server.name, cause));
        problems.back().scope = cause;
      }
    } else if (server.state != NameServerState::kUp) {
      server.state = NameServerState::kDead;
      server.since_ms = std::max(server.since_ms, process.heard_wall_ms);
    }
  }
  for (FleetProblem& problem : problems) {
    const auto lacks_drain = [&](const auto& each) {
      return sends_heartbeats(each.first, each.second, now_ms) &&
             !each.second.report.drains.contains(problem.subject);
    };
    if (problem.is(wire::ProblemKind::kRegionWithheld) && problem.cause == kLocalDrainCause &&
        std::ranges::any_of(processes_, lacks_drain))
      problem.add_detail("Other name servers do not, unless you run `meridian region drain " +
                         problem.subject + "`.");
  }
  return servers;
}

std::string NameServerRoster::describe_running_processes(std::string_view server, std::int64_t now_ms) const {
  std::set<std::string> addresses;
  for (const auto& [key, process] : processes_) {
    const std::size_t index = declared_index_of(process);
    if (!is_silent(process, now_ms) &&
        (server.empty() || index == declared_.size() || declared_[index].name == server))
      addresses.insert(process.peer_ip);
  }
  if (addresses.empty()) return {};
  return "`meridian-dns` runs at " + join_problem_names({addresses.begin(), addresses.end()}) +
         ", so check the addresses in `steering.name_servers` and the firewall first. ";
}

std::vector<NameServerStatus> NameServerRoster::evaluate(std::vector<FleetProblem>& problems,
                                                         std::int64_t now_ms) {
  forget_replaced_processes(now_ms);
  std::vector<NameServerStatus> servers = list_by_heartbeats(problems, now_ms);
  std::optional<FleetProblem> all_dead;
  for (const FleetProblem& problem : problems) {
    if (problem.is(wire::ProblemKind::kNameServersDead) && !problem.is_notice()) all_dead = problem;
  }
  // Outside checks ask only the declared addresses.
  for (std::size_t i = 0; all_dead && i < servers.size() && (i < declared_.size() || declared_.empty()); ++i)
    mark_name_server_dead(servers[i], *all_dead);
  if (all_dead) all_dead->remedy = describe_running_processes({}, now_ms);
  constexpr std::int64_t kFirstHeartbeatMs = 60'000;
  const bool is_overdue =
      now_ms - declared_ms_ >= kFirstHeartbeatMs && count_name_servers(servers, NameServerState::kUp) > 0;
  for (NameServerStatus& server : servers) {
    const auto checked = std::find_if(problems.begin(), problems.end(), [&](const FleetProblem& each) {
      return each.is(wire::ProblemKind::kNameServerDead) &&
             (each.subject == server.name || has_address(server.addresses, each.subject));
    });
    if (checked != problems.end() && !checked->is_notice()) {
      mark_name_server_dead(server, *checked);
      checked->subject = server.name;
      checked->remedy = describe_running_processes(server.name, now_ms);
    } else if (server.state == NameServerState::kDead) {
      if (checked != problems.end()) problems.erase(checked);
      problems.push_back(make_fleet_problem(wire::ProblemKind::kNameServerDead, server.name,
                                            "The name server " + server.name + " has stopped reporting."));
      problems.back().detail = "If it still answers clients, it misses new configurations and drains.";
      problems.back().began_ms = server.since_ms;
    } else if (server.state == NameServerState::kUnknown && is_overdue) {
      FleetProblem& problem = problems.emplace_back(make_fleet_problem(
          wire::ProblemKind::kProgramImpaired, server.name,
          "The name server " + server.name + " has never reported to this node, unlike the others."));
      problem.severity = wire::ProblemSeverity::kNotice;
      problem.detail =
          "Unless it reads a local fleet file, it may miss configurations and drains; check its "
          "`control.servers`.";
    }
  }
  const std::size_t dead = count_name_servers(servers, NameServerState::kDead);
  if (!all_dead && dead > 0 && dead >= declared_.size() &&
      count_name_servers(servers, NameServerState::kUp) == 0)
    all_dead = make_all_dead_problem(servers);
  if (!all_dead) return servers;
  std::erase_if(problems, [](const FleetProblem& each) {
    return each.is(wire::ProblemKind::kNameServersDead) || each.is(wire::ProblemKind::kNameServerDead);
  });
  // Both sources must give the problem one identity, so that it keeps its start time.
  all_dead->subject.clear();
  all_dead->scope.clear();
  problems.push_back(*std::move(all_dead));
  return servers;
}

std::set<std::string> NameServerRoster::common_drains(std::int64_t now_ms) const {
  std::size_t servers = 0;
  std::multiset<std::string> drains;
  for (const auto& [key, process] : processes_) {
    if (!sends_heartbeats(key, process, now_ms)) continue;
    ++servers;
    for (const auto& [region, age_ms] : process.report.drains) drains.insert(region);
  }
  std::set<std::string> common(drains.begin(), drains.end());
  std::erase_if(common, [&](const std::string& region) { return 2 * drains.count(region) < servers; });
  return common;
}

std::set<std::string> NameServerRoster::resolved_regions(std::int64_t now_ms) const {
  constexpr std::int64_t kMaxAgeMs = 2000;
  std::set<std::string> regions;
  for (const auto& [key, process] : processes_) {
    if (now_ms - process.heard_ms <= kMaxAgeMs) regions.insert_range(process.report.resolved_regions);
  }
  return regions;
}

std::vector<std::int64_t> NameServerRoster::ramp_starts_ms(const std::string& region,
                                                           std::int64_t now_ms) const {
  std::vector<std::int64_t> starts;
  for (const auto& [key, process] : processes_) {
    const auto& ramps = process.report.ramps;
    if (ramps && !is_silent(process, now_ms))
      starts.push_back(ramps->contains(region) ? ramps->at(region) : 0);
  }
  return starts;
}

bool NameServerRoster::has_ordered_drain(const std::string& region) const {
  return std::ranges::any_of(processes_, [&](const auto& each) {
    return std::ranges::contains(each.second.report.ordered_drains, region);
  });
}

bool NameServerRoster::has_local_drain(const std::string& region) const {
  return std::any_of(processes_.begin(), processes_.end(),
                     [&](const auto& each) { return each.second.report.drains.contains(region); });
}

}  // namespace meridian::control

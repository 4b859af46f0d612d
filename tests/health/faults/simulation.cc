#include "tests/health/faults/simulation.h"

#include <deque>
#include <filesystem>

#include "tests/health/faults/edge_oracle.h"
#include "tests/health/faults/overload.h"
#include "tests/health/faults/programs/fleet_document.h"
#include "tests/health/faults/programs/operator_commands.h"
#include "tests/processes/temporary_folder.h"

namespace meridian::faults {
namespace {

class Simulation {
 public:
  Simulation(const Schedule& schedule, std::uint64_t seed, bool prints_trace)
      : schedule_(schedule), world_(seed, prints_trace) {
    for (HostId host = 0; host < fleet_.origin; ++host)
      machines_.emplace_back(world_, fleet_.hosts[host].name, fleet_.place_name(fleet_.place_of(host)),
                             fleet_.ip_of(host));
    for (const HostId server : fleet_.name_servers) oracles_.try_emplace(server, graded_, server, outcome_);
    if (schedule_.is_busy) loads_.emplace(schedule_, ttl_ms_, outcome_);
    initialize_fleet(environment_);
  }

  Outcome run() {
    apply_faults();
    for (bool is_over = false; !is_over;) {
      world_.run_until(world_.now_us() + kScheduleStepMs * 1000);
      trace_log();
      const std::int64_t now_ms = network_.now_ms(), healed_ms = now_ms - schedule_.end_ms;
      const bool are_all_at_home = check_answers();
      if (status_.needs_status() && healed_ms <= 0 && healed_ms % 1000 == 0) check_status();
      if (now_ms == Schedule::kWarmMs && schedule_.drained) drain_region(environment_, *schedule_.drained);
      if (now_ms == Schedule::kWarmMs) backup_ = etcd_.back_up();
      if (schedule_.changes_at(now_ms)) apply_faults();
      is_over = healed_ms >= (!schedule_.heals  ? 0
                              : are_all_at_home ? kAfterHealingMs
                                                : ClientOracle::kReturnMs);
    }
    if (!schedule_.loads.empty()) loads_->finish();
    return outcome_;
  }

 private:
  // Long enough for all programs to reconnect, and so to act on what they believed during the fault.
  static constexpr std::int64_t kAfterHealingMs = 20'000;

  void apply_faults() {
    world_.tell("--- the faults change");
    const std::int64_t now_ms = network_.now_ms();
    for (HostId host = 0; host < machines_.size(); ++host) set_state(host, schedule_.state_of(host, now_ms));
    for (const ProgramFault& fault : schedule_.program_faults) {
      if (fault.state != ProgramState::kRestored || fault.start_ms != now_ms) continue;
      restore_backup(environment_, backup_);
      traced_entries_ = backup_.head.seq;
    }
    for (const auto& program : programs_) {
      if (program != nullptr) program->on_faults_changed();
    }
    for (auto& [server, oracle] : oracles_) oracle.update(now_ms);
  }

  void set_state(HostId host, ProgramState state) {
    sim::Machine& machine = machines_[host];
    std::unique_ptr<Program>& program = programs_[host];
    machine.freeze_until(state == ProgramState::kHung ? kNeverMs * 1000 : 0);
    if (state == ProgramState::kHung || (program != nullptr && state == started_as_[host])) return;
    program.reset();
    if (!has_process(state)) return;
    started_as_[host] = state;
    if (fleet_.hosts[host].role == Role::kEdge) {
      if (!environment_.joined[host]) join_edge(environment_, host);
      program = start_edge(environment_, host, machine);
    } else if (fleet_.hosts[host].role == Role::kControl) {
      program = start_control_node(environment_, host, machine);
    } else {
      const std::string folder = folder_.path(machine.name());
      if (state == ProgramState::kUnconfigured) std::filesystem::remove_all(folder);
      program = start_name_server(environment_, host, machine, folder);
    }
  }

  // Returns true if all name servers send all clients to their nearest region.
  bool check_answers() {
    const std::int64_t now_ms = network_.now_ms();
    bool are_all_at_home = true;
    HostSet given;
    std::vector<Answer> steering_load;
    for (auto& [server, oracle] : oracles_) {
      for (const Answer& answer : environment_.answers[server]) {
        // The oracle grades only faults that do not depend on the answers.
        if (schedule_.loads.empty()) oracle.check(answer, now_ms);
        if (loads_ && answer.site == Site::kShop && answer.family == Family::kIpv4)
          steering_load.push_back(answer);
        are_all_at_home = are_all_at_home && oracle.is_at_home(answer);
        given |= answer.edges;
      }
    }
    for (const HostId edge : fleet_.edges) {
      if (loads_) environment_.loads[edge] = loads_->load_of(edge);
      if (given[edge]) environment_.cached_until_ms[edge] = now_ms + ttl_ms_;
    }
    if (loads_) loads_->update(steering_load, now_ms);
    if (schedule_.judges_edges) edges_.check(environment_.yielding, given, now_ms);
    return are_all_at_home;
  }

  void check_status() {
    const std::int64_t now_ms = network_.now_ms();
    HostSet given, answered;
    for (const HostId edge : fleet_.edges) {
      given[edge] = environment_.cached_until_ms[edge] >= now_ms;
      answered[edge] = environment_.cached_until_ms[edge] >= now_ms + ttl_ms_;
    }
    for (const HostId node : fleet_.control_nodes) {
      const ShownStatus shown = programs_[node] ? programs_[node]->status() : ShownStatus();
      if (world_.tells() && std::exchange(traced_problems_[node], shown.problems) != shown.problems) {
        std::string line = fleet_.hosts[node].name + ": SHOWS";
        for (const auto& [region, text] : shown.problems)
          line.append(" ").append(region).append(": ").append(text);
        world_.tell(line);
      }
      status_.check(node, shown, given, now_ms);
      status_.check_drain(node, shown, answered, now_ms);
    }
    if (now_ms == schedule_.end_ms) status_.finish();
  }

  void trace_log() {
    for (; world_.tells() && traced_entries_ < etcd_.all_entries().size(); ++traced_entries_) {
      const control::LogEntry& entry = etcd_.all_entries()[traced_entries_];
      if (entry.node != "operator")
        world_.tell(entry.node + " logs " + entry.kind + " " +
                    (entry.kind == "verdict" ? entry.payload : ""));
    }
  }

  Schedule schedule_;
  const Schedule graded_ = schedule_.averaged();
  const Topology& fleet_ = schedule_.fleet;
  const std::int64_t ttl_ms_ = fleet_document(schedule_).zone->fleet.steering->ttl_s * std::int64_t{1000};
  test::TemporaryFolder folder_;
  sim::World world_;
  FaultyNetwork network_{world_, schedule_};
  sim::Etcd etcd_{world_};
  sim::Etcd::Contents backup_;
  std::size_t traced_entries_ = 0;
  std::map<HostId, std::map<std::string, std::string>> traced_problems_;
  Environment environment_{schedule_, network_, etcd_};
  Outcome outcome_;
  StatusOracle status_{graded_, outcome_};
  EdgeOracle edges_{graded_, outcome_};
  std::map<HostId, ClientOracle> oracles_;
  std::optional<LoadModel> loads_;
  std::deque<sim::Machine> machines_;
  Environment::ByHost<ProgramState> started_as_ = {};
  Environment::ByHost<std::unique_ptr<Program>> programs_;
};

}  // namespace

Outcome simulate(const Schedule& schedule, std::uint64_t seed, bool prints_trace) {
  return Simulation(schedule, seed, prints_trace).run();
}

}  // namespace meridian::faults

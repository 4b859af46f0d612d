// Searches generated faults for clients that the fleet fails. README.md describes the options.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <format>
#include <iostream>
#include <ranges>
#include <span>

#include "lib/base/logger.h"
#include "tests/health/faults/degraded_schedule.h"
#include "tests/health/faults/expected_doubts.h"
#include "tests/health/faults/ground_truth.h"
#include "tests/health/faults/overload.h"
#include "tests/health/faults/simulation.h"
#include "tests/lib/base/rounds.h"

namespace meridian::faults {
namespace {

struct SearchOptions {
  std::uint64_t from = 1, schedules = 0, examples = 10, timing = 0;
  bool prints_trace = false, stops_at_first = false, prints_each = false;
  Schedule (*draw)(std::uint64_t seed) = draw_schedule;
  bool (*accepts)(const Schedule&) = nullptr;  // skips the other schedules
};

// Two regions whose probes of each other fail have the least evidence and the most violations per schedule.
bool is_hard(const Schedule& schedule) {
  const Topology& fleet = schedule.fleet;
  const auto hits_probes = [&](const NetworkFault& fault) {
    for (const HostId edge : fleet.edges) {
      for (HostId observer = 0; observer < fleet.control_nodes.front(); ++observer) {
        for (const std::uint16_t port : fleet.ports) {
          const Flow flow{observer, edge, port, fault.family.value_or(Family::kIpv4)};
          if (fault.hits(flow, fault.hits_sent == fault.where[edge] ? Sender::kServer : Sender::kClient,
                         kFullPacketBytes))
            return true;
        }
      }
    }
    return false;
  };
  return fleet.regions == 2 && schedule.network_faults.size() + schedule.program_faults.size() == 2 &&
         std::ranges::any_of(schedule.network_faults, hits_probes);
}

// Returns true if an edge keeps serving its cache while its misses fail.
bool serves_only_hits(const Schedule& schedule) {
  const GroundTruth truth(schedule, schedule.end_ms - 1);
  return schedule.has_hits &&
         std::ranges::any_of(
             schedule.fleet.edges,
             [&](HostId edge) {
               return truth.origin_fetch(edge) == Quality::kFailed &&
                      truth.connects({schedule.fleet.clients, edge, schedule.fleet.ports.front()});
             }) &&
         std::ranges::any_of(schedule.fleet.edges,
                             [&](HostId edge) { return truth.origin_fetch(edge) != Quality::kFailed; });
}

// Returns true if no edge serves misses any longer, but some still serve their caches, and others nothing.
bool has_only_hits_left(const Schedule& schedule) {
  const GroundTruth truth(schedule, schedule.end_ms - 1);
  const Topology& fleet = schedule.fleet;
  const Service service{.port = fleet.ports.front()};
  std::set<Quality> paths;
  for (const HostId edge : fleet.edges) {
    if (truth.request(fleet.clients, edge, service) != Quality::kFailed) return false;
    paths.insert(truth.paths_from_outside(edge, service).second);
  }
  return schedule.has_hits && paths.contains(Quality::kGood) && paths.contains(Quality::kFailed);
}

bool requires_doubt(const Schedule& schedule) { return !expected_doubts(schedule).empty(); }

Schedule draw_schedule_without_hits(std::uint64_t seed) {
  Schedule schedule = draw_schedule(seed);
  schedule.has_hits = false;
  return schedule;
}

Schedule draw_sparse_schedule(std::uint64_t seed) {
  Schedule schedule = draw_single_fault_schedule(seed);
  schedule.is_quiet = true;
  schedule.quiet_period_s = 3 + seed % 6;
  return schedule;
}

Schedule draw_busy_schedule(std::uint64_t seed) {
  Schedule schedule = draw_schedule(seed);
  schedule.is_busy = !schedule.is_quiet;
  return schedule;
}

Schedule draw_idle_schedule(std::uint64_t seed) {
  Schedule schedule = draw_single_fault_schedule(seed);
  schedule.is_quiet = true;
  schedule.quiet_period_s = kNeverMs;
  return schedule;
}

// The region with the origin sends no large packets, so only the other one's cache serves.
Schedule draw_origin_black_hole_schedule(std::uint64_t seed) {
  Schedule schedule = draw_lossy_origin_schedule(seed);
  NetworkFault& fault = schedule.network_faults.front();
  fault.effect.loss = 1;
  fault.larger_than_bytes = 1400;
  fault.hits_received = seed % 2 == 0;
  fault.text = schedule.fleet.place_name(1 - *schedule.last_region) + " larger-than=1400" +
               (fault.hits_received ? "" : " packets=sent");
  schedule.takeover_ms = fault.start_ms + kFailoverMs;
  return schedule;
}

Schedule draw_edge_schedule(std::uint64_t seed) {
  Schedule schedule = draw_single_fault_schedule(seed);
  schedule.judges_edges = true;
  return schedule;
}

std::string describe(const ClientCost& cost) {
  const double percent = 100 / std::max(cost.requests, 1.0);
  return std::format("{:.3f} % of requests failed although an address worked, {:.3f} % left a working region",
                     cost.failed * percent, cost.displaced * percent);
}

// Prints a summary, and returns the number of schedules with a violation.
std::uint64_t search(const SearchOptions& options) {
  std::map<std::string, std::vector<std::string>> violations;
  std::map<Exemption, std::uint64_t> exempted;
  ClientCost cost;
  std::uint64_t count = 0, violating = 0, failovers = 0, reports = 0;
  for (std::uint64_t seed = options.from;
       count < options.schedules && !(options.stops_at_first && violating > 0); ++seed) {
    const Schedule schedule = options.draw(seed);
    if (options.accepts != nullptr && !options.accepts(schedule)) continue;
    ++count;
    if (options.prints_trace) std::cout << schedule.describe() << "\n";
    const Outcome outcome = simulate(schedule, seed + (options.timing << 40), options.prints_trace);
    violating += outcome.violations.empty() ? 0 : 1;
    cost = {cost.requests + outcome.cost.requests, cost.failed + outcome.cost.failed,
            cost.displaced + outcome.cost.displaced};
    if (options.prints_each) std::cout << "cost of " << seed << ": " << describe(outcome.cost) << "\n";
    failovers += outcome.required_failover ? 1 : 0;
    reports += outcome.required_report ? 1 : 0;
    for (const Exemption exemption : outcome.exemptions) ++exempted[exemption];
    for (const auto& [kind, text] : outcome.violations)
      violations[kind].push_back("seed " + std::to_string(seed) + ": " + kind + ": " + schedule.describe() +
                                 " => " + text);
  }
  for (const auto& [kind, lines] : violations) {
    std::cout << kind << ": " << lines.size() << "\n";
    for (std::size_t i = 0; i < lines.size() && i < options.examples; ++i) std::cout << lines[i] << "\n";
  }
  for (const auto& [exemption, schedules] : exempted) {
    const ExemptionText& text = kExemptions[static_cast<std::size_t>(exemption)];
    std::cout << "exempt as " << text.name << ": " << schedules << " (" << text.reason << ")\n";
  }
  std::cout << describe(cost) << "\n";
  std::cout << count << " schedules, " << failovers << " required a failover, " << reports
            << " the report of a doubt, " << violating << " with a violation\n";
  return violating;
}

// Prints the usage and returns nullopt if an argument is wrong.
std::optional<SearchOptions> parse_options(std::span<char*> arguments) {
  SearchOptions options{.schedules = 1};
  const std::map<std::string, std::uint64_t*> numbers = {{"--seed", &options.from},
                                                         {"--from", &options.from},
                                                         {"--timing", &options.timing},
                                                         {"--schedules", &options.schedules},
                                                         {"--examples", &options.examples}};
  const std::map<std::string, bool*> switches = {{"--until-found", &options.stops_at_first},
                                                 {"--each", &options.prints_each}};
  const std::map<std::string, bool (*)(const Schedule&)> filters = {{"--hard", is_hard},
                                                                    {"--doubts", requires_doubt},
                                                                    {"--only-hits", serves_only_hits},
                                                                    {"--last-hits", has_only_hits_left}};
  const std::map<std::string, Schedule (*)(std::uint64_t)> families = {
      {"--long", draw_long_schedule},
      {"--single", draw_single_fault_schedule},
      {"--sparse", draw_sparse_schedule},
      {"--busy", draw_busy_schedule},
      {"--idle", draw_idle_schedule},
      {"--origin-black-hole", draw_origin_black_hole_schedule},
      {"--edges", draw_edge_schedule},
      {"--drained", draw_drained_schedule},
      {"--degraded", draw_degraded_schedule},
      {"--overload", draw_overload_schedule},
      {"--balancers", draw_balancer_schedule},
      {"--new-connections", draw_new_connections_schedule},
      {"--flapping", draw_flapping_schedule},
      {"--intermittent", draw_intermittent_schedule},
      {"--successive", draw_successive_schedule},
      {"--sequence", draw_sequence_schedule},
      {"--last-region", draw_last_region_schedule},
      {"--back-to-back", draw_back_to_back_schedule},
      {"--lossy-origin", draw_lossy_origin_schedule},
      {"--lossy-survivor", draw_lossy_survivor_schedule},
      {"--no-hits", draw_schedule_without_hits}};
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string flag = arguments[i];
    options.prints_trace = options.prints_trace || flag == "--seed";
    if (switches.contains(flag)) {
      *switches.at(flag) = true;
    } else if (filters.contains(flag)) {
      options.accepts = filters.at(flag);
    } else if (families.contains(flag)) {
      options.draw = families.at(flag);
    } else if (numbers.contains(flag) && i + 1 < arguments.size()) {
      *numbers.at(flag) = std::strtoull(arguments[++i], nullptr, 10);
    } else {
      std::cerr << std::format("usage: faults_test [OPTION]...\nwith a number: {:n:s}\nswitches: {:n:s}\n",
                               std::views::keys(numbers), std::views::keys(switches))
                << std::format("filters: {:n:s}\nfamilies: {:n:s}\n", std::views::keys(filters),
                               std::views::keys(families));
      return std::nullopt;
    }
  }
  return options;
}

TEST(GeneratedFaults, ClientsAreServedInAllSeededSchedules) {
  EXPECT_EQ(search({.schedules = test::rounds(150)}), 0U);
}

TEST(GeneratedFaults, OnlyTheRegionWithTheFaultIsBlamed) {
  EXPECT_EQ(search({.schedules = test::rounds(80), .draw = draw_single_fault_schedule}), 0U);
}

TEST(GeneratedFaults, EdgesWithoutALeaderYieldWhenDnsDoes) {
  EXPECT_EQ(search({.from = 1000, .schedules = test::rounds(60), .draw = draw_edge_schedule}), 0U);
}

TEST(GeneratedFaults, ADrainedRegionIsALastResortAndIsReportedAsOne) {
  EXPECT_EQ(search({.schedules = test::rounds(60), .draw = draw_drained_schedule}), 0U);
}

TEST(GeneratedFaults, ADegradedFleetStillFailsOver) {
  EXPECT_EQ(search({.schedules = test::rounds(30), .draw = draw_degraded_schedule}), 0U);
  // An edge that fetches through relays loses them. A region without origins must not win over a lossy port.
  for (const std::uint64_t seed : {950'001'159U, 770'006'618U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, FailoverDoesNotSpreadAnOverload) {
  EXPECT_EQ(search({.schedules = 8, .draw = draw_overload_schedule}), 0U);
}

TEST(GeneratedFaults, FaultsOfBusyEdgesDoNotPassForOverload) {
  EXPECT_EQ(search({.from = 2000, .schedules = test::rounds(40), .draw = draw_busy_schedule}), 0U);
}

TEST(GeneratedFaults, ClientsLeaveALoadBalancerWithoutEdges) {
  EXPECT_EQ(search({.schedules = test::rounds(60), .draw = draw_balancer_schedule}), 0U);
}

TEST(GeneratedFaults, VerdictsHoldThroughLongFaults) {
  EXPECT_EQ(search({.schedules = 4, .draw = draw_long_schedule}), 0U);
}

TEST(GeneratedFaults, FewClientsLeaveARegionThatGetsNoNewConnections) {
  // At seed 236, a name server waited for another region's evidence after the clients' longest pause.
  EXPECT_EQ(search({.from = 236, .schedules = test::rounds(20), .draw = draw_new_connections_schedule}), 0U);
}

TEST(GeneratedFaults, ClientsLeaveFlappingAddresses) {
  EXPECT_EQ(search({.schedules = 80, .draw = draw_flapping_schedule}), 0U);
}

// README.md lists the violations of the other schedules of this family.
TEST(GeneratedFaults, ClientsLeaveBusyAddressesThatTimeOutNowAndThen) {
  const auto is_busy_and_silent = [](const Schedule& each) {
    return !each.is_quiet && !each.network_faults.front().effect.rejects;
  };
  EXPECT_EQ(search({.schedules = 15, .draw = draw_intermittent_schedule, .accepts = is_busy_and_silent}), 0U);
  // The region has the only origin.
  EXPECT_EQ(search({.from = 40, .schedules = 1, .draw = draw_intermittent_schedule}), 0U);
}

TEST(GeneratedFaults, CacheHitsDoNotHideFailingMisses) {
  EXPECT_EQ(search({.from = 400'000'000, .schedules = 20, .accepts = serves_only_hits}), 0U);
  for (const std::uint64_t seed : {400'002'880U, 400'003'237U, 400'007'044U, 400'004'210U, 1'320'015'442U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, ClientsKeepTheirHitsIfTheOriginsRegionIsClosed) {
  EXPECT_EQ(search({.from = 610'000'000, .schedules = 20, .accepts = has_only_hits_left}), 0U);
  for (const std::uint64_t seed :
       {610'032'847U, 610'059'523U, 610'063'758U, 615'017'993U, 615'040'662U, 620'003'497U, 890'000'264U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, ClientsKeepTheLastRegionWhileOthersRefuseOrTimeOut) {
  EXPECT_EQ(search({.schedules = test::rounds(30), .draw = draw_last_region_schedule}), 0U);
}

TEST(GeneratedFaults, AnEarlierFaultDoesNotHideTheLossOfARegion) {
  EXPECT_EQ(search({.schedules = test::rounds(30), .draw = draw_sequence_schedule}), 0U);
}

TEST(GeneratedFaults, ClientsDoNotMoveToALossyRegionWithTheOrigin) {
  EXPECT_EQ(search({.from = 60, .schedules = test::rounds(70), .draw = draw_lossy_origin_schedule}), 0U);
}

TEST(GeneratedFaults, ClientsLeaveTheOriginsRegionForACacheIfItSendsNoLargePackets) {
  EXPECT_EQ(search({.schedules = test::rounds(40), .draw = draw_origin_black_hole_schedule}), 0U);
}

TEST(GeneratedFaults, ALossyRegionTakesOverFromASilentOne) {
  const auto has_remote_origin = [](const Schedule& each) {
    return each.fleet.place_of(each.fleet.origin) >= each.fleet.regions;
  };
  EXPECT_EQ(search({.schedules = test::rounds(40),
                    .draw = draw_lossy_survivor_schedule,
                    .accepts = has_remote_origin}),
            0U);
  EXPECT_EQ(search({.from = 24, .schedules = 1, .draw = draw_lossy_survivor_schedule}), 0U);
}

TEST(GeneratedFaults, ALossyRegionDoesNotBelieveTheRefusalsOfItsOwnFirewall) {
  for (const std::uint64_t seed : {1'320'005'176U, 1'320'014'510U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, ARegionThatHasNeverStartedIsNoFallback) {
  EXPECT_EQ(search({.from = 1'360'004'787U, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, TheWaitForAnotherRegionIncludesTheDoubtBeforeIt) {
  for (const std::uint64_t seed : {1'320'010'328U, 1'320'016'446U, 1'320'018'211U, 1'350'002'911U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, SitesAreComparedAtAnIsolatedEdge) {
  for (const std::uint64_t seed : {430'013'960U, 1'310'001'228U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, FailoverNeedsNoClients) {
  // At seed 110, a region loses its way to the only other one, which has the origin.
  EXPECT_EQ(search({.from = 100, .schedules = 40, .draw = draw_idle_schedule}), 0U);
  // The only other region loses its egress, so that nobody probes the healthy one.
  EXPECT_EQ(search({.from = 65, .schedules = 1, .draw = draw_idle_schedule}), 0U);
  for (const std::uint64_t seed : {730'100'458U, 770'004'557U, 940'009'836U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

TEST(GeneratedFaults, EarlierOutagesDoNotDelayTheNextFailover) {
  EXPECT_EQ(search({.schedules = test::rounds(15), .draw = draw_successive_schedule}), 0U);
  // At seeds 4 and 7, an observer that has just returned still calls the next region ill.
  EXPECT_EQ(search({.from = 4, .schedules = 4, .draw = draw_back_to_back_schedule}), 0U);
}

TEST(GeneratedFaults, SchedulesThatFoundBugsPass) {
  for (const std::uint64_t seed :
       {383U,       847U,       2110U,      100547U,    102601U,    203956U,    300820U,    301953U,
        303656U,    304498U,    303051U,    310214U,    317034U,    317446U,    701577U,    1011468U,
        10004417U,  10014429U,  20000274U,  20017967U,  2014551U,   2030863U,   10080396U,  10119152U,
        10138458U,  50004446U,  50504886U,  2042715U,   10043374U,  10132676U,  20051125U,  70003612U,
        70004868U,  70011512U,  70011821U,  70013680U,  70015081U,  70015609U,  80002561U,  80003123U,
        20004243U,  20042836U,  2010647U,   70006619U,  90008429U,  90008480U,  90016204U,  100000481U,
        100012473U, 100016326U, 100027635U, 100075709U, 100124804U, 100152384U, 100197093U, 100231506U,
        100244556U, 100005066U, 100061681U, 100090033U, 100113239U, 100172637U, 313002U,    90014531U,
        300003604U})
    EXPECT_EQ(search({.from = seed, .schedules = 1, .draw = draw_schedule_without_hits}), 0U);
  for (const std::uint64_t seed :
       {430009089U, 720005976U, 750000164U, 400038427U, 760002839U,  770007856U, 850003061U,
        940006075U, 941005644U, 941008838U, 960005847U, 961001564U,  992502298U, 760001312U,
        770008327U, 901000443U, 950009648U, 994004092U, 994006761U,  995000599U, 995000812U,
        995007481U, 996006316U, 998015922U, 998019869U, 1320015020U, 1320018847U})
    EXPECT_EQ(search({.from = seed, .schedules = 1}), 0U);
}

}  // namespace
}  // namespace meridian::faults

// Name servers put the host name into their messages, whose sizes matter to faults. A fixed name lets a seed
// replay on any machine. The linker uses this function for gethostname().
extern "C" int fixed_host_name(char* name, std::size_t len) noexcept {
  std::snprintf(name, len, "vm");
  return 0;
}

int main(int argc, char** argv) {
  // Loading the system's CAs and syncing files to a disk would take longer than the simulation.
  setenv("SSL_CERT_FILE", "/dev/null", 1);
  if (access("/dev/shm", W_OK) == 0) setenv("TMPDIR", "/dev/shm", 1);
  meridian::configure_process_logger("faults_test", {.min_level = meridian::LogLevel::kError});
  testing::InitGoogleTest(&argc, argv);
  if (argc == 1) return RUN_ALL_TESTS();
  const std::optional<meridian::faults::SearchOptions> options =
      meridian::faults::parse_options(std::span(argv, static_cast<std::size_t>(argc)).subspan(1));
  if (!options) return 2;
  return meridian::faults::search(*options) == 0 ? 0 : 1;
}

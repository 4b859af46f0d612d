#include <gtest/gtest.h>
#include <sys/personality.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "tests/lib/base/source_dir.h"
#include "tests/sim/fleet.h"

// Whole fleets in one thread, with simulated time, network, disks and store: see tests/sim/README.md.
//
//   sim_test                          as CI runs it
//   sim_test --seed N [--verbose]     one schedule; its story with --verbose
//   sim_test --schedules N [--from N] [--until-found]
namespace meridian::sim {
namespace {

struct Flags {
  std::uint64_t seed = 0;
  std::uint64_t from = 1;
  std::uint64_t schedules = 0;
  std::uint64_t step = 1;
  bool until_found = false;
  bool verbose = false;
};

bool run_one(std::uint64_t seed, bool verbose, Grounds& grounds) {
  Fleet fleet({seed, verbose}, grounds);
  fleet.run();
  if (verbose) {
    const PurgeChecker::Counts& counts = fleet.counts();
    std::printf(
        "seed %llu: %llu entries, %llu served, %llu hits, %llu after a purge, %llu acknowledged, story "
        "%016llx\n",
        static_cast<unsigned long long>(seed), static_cast<unsigned long long>(fleet.entries()),
        static_cast<unsigned long long>(counts.served), static_cast<unsigned long long>(counts.hits),
        static_cast<unsigned long long>(counts.after_purge),
        static_cast<unsigned long long>(counts.acknowledged), static_cast<unsigned long long>(fleet.story()));
  }
  for (const std::string& finding : fleet.findings().all())
    std::printf("seed %llu: %s\n", static_cast<unsigned long long>(seed), finding.c_str());
  return fleet.findings().empty();
}

int run(const Flags& flags) {
  Grounds grounds;
  if (flags.seed != 0) return run_one(flags.seed, flags.verbose, grounds) ? 0 : 1;
  std::uint64_t failed = 0;
  std::uint64_t run = 0;
  for (std::uint64_t seed = flags.from; seed < flags.from + flags.schedules; seed += flags.step) {
    ++run;
    if (!run_one(seed, false, grounds)) ++failed;
    if (failed != 0 && flags.until_found) break;
  }
  std::printf("%llu schedules, %llu failed\n", static_cast<unsigned long long>(run),
              static_cast<unsigned long long>(failed));
  return failed == 0 ? 0 : 1;
}

// Each process has its part of the seeds; the output of one that finds something has the seed.
TEST(Simulation, PromisesHoldInEverySchedule) {
  const char* const soak = std::getenv("MERIDIAN_SIM_SCHEDULES");
  Flags flags;
  flags.schedules = soak != nullptr ? std::strtoull(soak, nullptr, 10) : 10'000;
  const unsigned processes = std::max(1U, std::thread::hardware_concurrency());
  flags.step = processes;
  std::vector<pid_t> children;
  for (unsigned i = 0; i < processes; ++i) {
    flags.from = 1 + i;
    flags.schedules -= i == 0 ? 0 : 1;
    std::fflush(stdout);
    const pid_t child = fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      const int status = run(flags);
      std::fflush(stdout);
      _exit(status);
    }
    children.push_back(child);
  }
  for (const pid_t child : children) {
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0) << "replay a seed with: sim_test --seed N --verbose";
  }
}

// What a schedule is made of is there: nothing holds vacuously.
TEST(Simulation, SchedulesDoWhatTheyAreFor) {
  Grounds grounds;
  PurgeChecker::Counts all;
  std::uint64_t entries = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Fleet fleet({seed, false}, grounds);
    fleet.run();
    const PurgeChecker::Counts& counts = fleet.counts();
    all.served += counts.served;
    all.after_stop += counts.after_stop;
    all.hits += counts.hits;
    all.after_purge += counts.after_purge;
    all.acknowledged += counts.acknowledged;
    entries += fleet.entries();
  }
  EXPECT_GT(all.served, 20 * 100U);
  EXPECT_GT(all.hits, all.served / 5);
  EXPECT_LT(all.hits, all.served);
  EXPECT_GT(all.after_purge, all.served / 4);
  EXPECT_GT(all.acknowledged, 20 * 5U);
  EXPECT_GT(all.after_stop, 20U);
  EXPECT_GT(entries, 20 * 10U);
}

// A mistake that cannot be planted any more proves nothing.
TEST(Mutations, AllStillApply) {
  const std::filesystem::path root = meridian::test::source_dir();
  std::size_t count = 0;
  for (const char* const folder :
       {"tests/sim/mutations", "tests/health/mutations", "tests/health/faults/mutations"}) {
    for (const auto& file : std::filesystem::directory_iterator(root / folder)) {
      const std::string command = "patch -p1 --fuzz=0 --dry-run --force --silent -d '" + root.string() +
                                  "' -i '" + file.path().string() + "' >/dev/null";
      EXPECT_EQ(std::system(command.c_str()), 0) << file.path();
      ++count;
    }
  }
  EXPECT_GE(count, 25U);
}

// Told by a process of its own: tables of pointers are walked in the order of addresses, and these are alike
// in two that begin at the same point.
std::uint64_t story_of(std::uint64_t seed) {
  int ends[2];
  std::uint64_t story = 0;
  if (pipe(ends) != 0) return 0;
  const pid_t child = fork();
  if (child == 0) {
    Grounds grounds;
    Fleet fleet({seed, false}, grounds);
    fleet.run();
    story = fleet.story();
    _exit(write(ends[1], &story, sizeof story) == sizeof story ? 0 : 1);
  }
  close(ends[1]);
  const bool is_told = read(ends[0], &story, sizeof story) == sizeof story;
  close(ends[0]);
  waitpid(child, nullptr, 0);
  return is_told ? story : 0;
}

TEST(Simulation, ASeedReplaysExactly) {
  for (const std::uint64_t seed : {1U, 2U, 3U, 4U}) {
    const std::uint64_t story = story_of(seed);
    EXPECT_NE(story, 0U);
    EXPECT_EQ(story_of(seed), story) << "seed " << seed;
  }
}

}  // namespace
}  // namespace meridian::sim

int main(int argc, char** argv) {
  // So that a seed replays in another process too; see story_of().
  const int persona = personality(0xffffffff);
  if ((persona & ADDR_NO_RANDOMIZE) == 0 &&
      personality(static_cast<unsigned>(persona) | ADDR_NO_RANDOMIZE) != -1)
    execv("/proc/self/exe", argv);
  meridian::sim::Flags flags;
  for (int i = 1; i < argc; ++i) {
    const std::string arg = argv[i];
    const auto number = [&]() -> std::uint64_t {
      return i + 1 < argc ? std::strtoull(argv[++i], nullptr, 10) : 0;
    };
    if (arg == "--seed") flags.seed = number();
    if (arg == "--from") flags.from = number();
    if (arg == "--schedules") flags.schedules = number();
    if (arg == "--verbose") flags.verbose = true;
    if (arg == "--until-found") flags.until_found = true;
  }
  if (flags.seed != 0 || flags.schedules != 0) return meridian::sim::run(flags);
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}

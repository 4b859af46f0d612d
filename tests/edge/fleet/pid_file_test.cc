#include "edge/fleet/pid_file.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <filesystem>
#include <functional>
#include <optional>

namespace meridian::edge {
namespace {

class PidFileTest : public ::testing::Test {
 protected:
  using Mark = std::optional<PidFile>;
  ~PidFileTest() override { std::filesystem::remove(file); }
  bool next_finds_crash() const { return PidFile(file, false).did_previous_process_crash(); }
  // Another process has done so when it is killed; what it has not ended itself stays.
  static void run_and_kill(const std::function<void(Mark&)>& run) {
    const pid_t child = ::fork();
    if (child == 0) {
      Mark mark;
      run(mark);
      ::_exit(0);
    }
    ::waitpid(child, nullptr, 0);
  }
  const std::string file = ::testing::TempDir() + "running-" + std::to_string(getpid());
};

TEST_F(PidFileTest, OnlyAKilledProcessLeavesTheFile) {
  EXPECT_FALSE(next_finds_crash());
  EXPECT_FALSE(next_finds_crash());
  run_and_kill([this](Mark& mark) { mark.emplace(file, false); });
  EXPECT_TRUE(next_finds_crash());
  EXPECT_FALSE(next_finds_crash());
}

TEST_F(PidFileTest, AnUpgradeThatFailsChangesNothing) {
  const auto end_by_itself = [this](Mark& mark) { mark.emplace(file, true), mark.reset(); };
  const auto be_killed = [this](Mark& mark) { mark.emplace(file, true); };
  for (const std::function<void(Mark&)>& fail :
       {std::function<void(Mark&)>(end_by_itself), std::function<void(Mark&)>(be_killed)}) {
    {
      const PidFile running(file, false);
      run_and_kill(fail);
    }
    EXPECT_FALSE(next_finds_crash()) << "it has ended as it should";
    run_and_kill([&](Mark& mark) {
      mark.emplace(file, false);
      run_and_kill(fail);
    });
    EXPECT_TRUE(next_finds_crash());
  }
}

TEST_F(PidFileTest, ASuccessorThatClaimedTheFileOwnsIt) {
  {
    const PidFile running(file, false);
    run_and_kill([this](Mark& mark) { mark.emplace(file, true), mark->write_own_pid(); });
  }
  EXPECT_TRUE(next_finds_crash());
}

}  // namespace
}  // namespace meridian::edge

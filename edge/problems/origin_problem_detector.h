#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "edge/origins/dns_failure_tracker.h"
#include "edge/problems/detected_problem.h"
#include "edge/problems/origin_response_window.h"
#include "lib/base/clock.h"
#include "origin/upstream/shared_upstream_group.h"

namespace meridian::edge {

// Turns the evidence about origins into at most one problem for each origin. Each round looks at a part of
// the groups, and at all that are under suspicion. Main thread only.
class OriginProblemDetector {
 public:
  using Group = std::shared_ptr<upstream::SharedUpstreamGroup>;
  using FailingNames = std::vector<DnsFailureTracker::FailingName>;
  // Starts a test connection to a target, whose result goes into the target's evidence. Returns false if too
  // many are running.
  using Probe = std::function<bool(const Group& group, std::size_t target)>;

  static constexpr std::size_t kGroupsPerRound = 2000;
  // Intervals of test connections. They confirm a fault and notice its end even if no request needs the
  // origin.
  static constexpr std::int64_t kProbeMs = 5000;
  static constexpr std::int64_t kCertificateProbeMs = 30'000;
  // Time for which a lookup must fail, because some name servers give a wrong negative answer for a moment.
  static constexpr std::int64_t kNameConfirmMs = 5000;
  // Time for which other paths must serve the users before an outage becomes origin-degraded. After a repair,
  // another region or origin may succeed before this origin's next test connection does.
  static constexpr std::int64_t kDowngradeMs = 2 * kProbeMs;

  OriginProblemDetector(const Clock& clock, Probe probe) : clock_(clock), probe_(std::move(probe)) {}

  // Sets the groups of the active configuration. The problems of other groups end.
  void set_groups(std::vector<Group> groups);
  // Ends the problems that only further responses could end.
  void forget_responses();
  void detect(const FailingNames& names, DetectedProblems& to);

 private:
  struct TargetState {
    OriginResponseWindow responses;
    std::optional<std::int64_t> name_fails_since_ms;
    std::optional<std::int64_t> probed_ms;
    std::optional<OriginFault> fault;
    std::optional<std::int64_t> outage_ms;  // the last time at which the fault left users without a path
  };
  bool is_suspect(upstream::SharedUpstreamGroup& group, const FailingNames& names) const;
  void diagnose(const Group& group, std::size_t index, const FailingNames& names, TargetState& state);
  std::optional<DetectedProblem> find_problem(upstream::SharedUpstreamGroup& group, std::size_t index,
                                              std::vector<TargetState>& states,
                                              const FailingNames& names) const;
  std::optional<upstream::TargetEvidence::Certificate> expiring_certificate(
      upstream::SharedUpstreamGroup& group, std::size_t index) const;

  const Clock& clock_;
  const Probe probe_;
  std::vector<Group> groups_;
  std::size_t next_group_ = 0;
  std::map<Group, std::vector<TargetState>> suspects_;  // one state for each target of the group
};

}  // namespace meridian::edge

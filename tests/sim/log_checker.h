#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "control-plane/log/cluster_state.h"
#include "tests/sim/control_node.h"
#include "tests/sim/etcd.h"
#include "tests/sim/purger.h"

namespace meridian::sim {

// What went wrong, in sentences.
class Findings {
 public:
  explicit Findings(World& world) : world_(world) {}
  void add(const std::string& check, const std::string& what);
  bool empty() const { return found_.empty(); }
  const std::vector<std::string>& all() const { return found_; }

 private:
  static constexpr std::size_t kMost = 20;
  World& world_;
  std::vector<std::string> found_;
};

// Holds the nodes of a control plane to their promises: "Guarantees" in docs/concepts/control-plane.md, and
// nothing of how they are kept. The checker knows the store's true history, what each node published, and
// what was answered to whom.
class LogChecker final : public NodeWatcher {
 public:
  LogChecker(World& world, const Etcd& etcd, Findings& findings)
      : world_(world), etcd_(etcd), findings_(findings) {}

  // A node publishes: as often as not it is compared whole.
  void on_state(const std::string& node, std::uint64_t life, const control::ClusterState& state) override;
  // What only a leader may write was said to be written by `node`, which believed to lead with `epoch`.
  void on_leaders_write(const std::string& node, std::uint64_t epoch, std::uint64_t seq);
  // The log lost what came behind this entry. What was asked for until now may be in it or not.
  void on_put_back(std::uint64_t seq);
  // Nothing happens any more.
  void at_end(const std::vector<std::unique_ptr<AskedPurge>>& asked);
  // A node that had time to catch up.
  void compare(const std::string& node, const control::ClusterState& state);

 private:
  // The fold of the first `seq` entries, as text: made anew from the entries alone.
  const std::string& fold(std::uint64_t seq);
  void check_history();
  void check_receipts(const std::vector<std::unique_ptr<AskedPurge>>& asked);

  struct Seen {
    std::uint64_t life = 0;
    std::uint64_t seq = 0;
    std::uint64_t epoch = 0;
    std::uint64_t chain = 0;
  };
  World& world_;
  const Etcd& etcd_;
  Findings& findings_;
  std::map<std::string, Seen> seen_;
  std::map<std::uint64_t, std::uint64_t> chains_;  // by seq, as the first node had it
  std::map<std::uint64_t, std::string> folds_;
  control::ClusterState folded_;
  std::int64_t put_back_us_ = 0;
};

}  // namespace meridian::sim

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/log/log_store.h"
#include "tests/sim/world.h"

namespace meridian::sim {

class SimStore;

// An etcd as its clients see it: one history of transactions, each on condition; leases by its own time;
// three servers that follow the history, each as far as it has got. What has ever been true of it is kept for
// the checkers.
class Etcd {
 public:
  static constexpr std::size_t kServers = 3;
  static constexpr std::int64_t kLeaseMs = 1500;

  // What one server has.
  struct Contents {
    control::LogHead head;
    std::deque<control::LogEntry> entries;  // from head.first on
    std::optional<control::LogSnapshot> base;
    std::uint64_t revision = 0;
  };
  struct Grant {
    std::uint64_t epoch = 0;
    std::string node;
    std::int64_t at_us = 0;
    std::int64_t over_us = INT64_MAX;  // given back or expired
  };

  explicit Etcd(World& world) : world_(world), dice_(world.seed(), "etcd") {}

  // The truth, and the past.
  const Contents& leader() const { return contents_; }
  const Contents& server(std::size_t index) const { return servers_[index % kServers]; }
  const std::vector<control::LogEntry>& all_entries() const { return all_; }
  std::int64_t committed_us(std::uint64_t seq) const { return committed_us_.at(seq - 1); }
  const std::vector<Grant>& grants() const { return grants_; }

  // What a backup has of it. Put back, it is all that there ever was: nobody knows what was decided since,
  // and what is still on its way finds nothing.
  const Contents& back_up() const { return contents_; }
  void put_back(const Contents& backup);
  std::uint64_t life() const { return life_; }

  // A majority cannot be reached: nothing is decided.
  void set_quorum(bool quorum) { has_quorum_ = quorum; }
  bool has_quorum() const { return has_quorum_; }
  // From now on nothing is lost or late.
  void be_calm() { is_calm_ = true, has_quorum_ = true; }
  bool is_calm() const { return is_calm_; }

  control::AppendResult append(const control::LogHead& after, const std::vector<control::LogEntry>& entries);
  void compact(const control::LogSnapshot& base);
  bool restore(const std::optional<control::LogSnapshot>& base, std::uint64_t epoch);
  std::optional<control::Lease> acquire(const std::string& node);
  bool keep(const control::Lease& lease);
  void release(const control::Lease& lease);
  // Its machines stood still, or their clocks ran ahead.
  void end_lease();

  // One that wants to be told of changes; sometimes nobody tells it for a while, sometimes twice.
  void add(SimStore& store) { watchers_.push_back(&store); }
  void remove(SimStore& store) { std::erase(watchers_, &store); }

 private:
  void change(const std::function<void(Contents&)>& how);
  void look_at_lease();

  World& world_;
  Dice dice_;
  Contents contents_;
  std::array<Contents, kServers> servers_;
  std::array<std::int64_t, kServers> last_change_us_{};
  std::vector<control::LogEntry> all_;
  std::vector<std::int64_t> committed_us_;
  std::vector<Grant> grants_;
  std::int64_t lease_until_us_ = 0;
  std::uint64_t life_ = 0;  // one more for each backup that was put back
  bool has_quorum_ = true;
  bool is_calm_ = false;
  std::vector<SimStore*> watchers_;
};

// How one node reaches it: requests and answers that take their time, get lost, or come when nobody waits for
// them any more.
class SimStore final : public control::LogStore {
 public:
  struct Faults {
    std::uint64_t lose_request_percent = 0;
    std::uint64_t lose_answer_percent = 0;
    std::uint64_t late_percent = 0;  // takes longer than its asker waits
  };
  SimStore(EventLoop& loop, Machine& machine, Etcd& etcd, const Faults& faults);
  ~SimStore() override;

  // The node does not reach it at all.
  static constexpr std::int64_t kBudgetMs = 600;
  void set_cut_off(bool cut_off) { is_cut_off_ = cut_off; }

  void append(const control::LogHead& after, std::vector<control::LogEntry> entries,
              std::function<void(control::AppendResult)> done) override;
  void read_entries_after(std::uint64_t after, std::size_t most, control::ReadConsistency freshness,
                          Done<std::vector<control::LogEntry>> done) override;
  void read_log_head(control::ReadConsistency freshness, Done<control::LogHead> done) override;
  void set_change_callback(std::function<void()> changed) override { changed_ = std::move(changed); }
  void compact(control::LogSnapshot base, Done<void> done) override;
  void load_snapshot(control::ReadConsistency freshness,
                     Done<std::optional<control::LogSnapshot>> done) override;
  void initialize_for_import(std::optional<control::LogSnapshot> base, std::uint64_t epoch,
                             Done<control::LogHead> done) override;
  void acquire_lease(std::string node, Done<control::Lease> done) override;
  void renew_lease(const control::Lease& lease, Done<void> done) override;
  void release_lease(const control::Lease& lease, Done<void> done) override;
  std::int64_t lease_ttl_ms() const override { return Etcd::kLeaseMs; }
  std::string description() const override { return "simulated etcd"; }
  void tell();

 private:
  // Asks: `work` runs at the servers and makes the answer; `lost` is the answer when none comes in time.
  template <class T>
  void ask(bool needs_quorum, std::function<T()> work, T lost, std::function<void(T)> done);
  const Etcd::Contents& contents(control::ReadConsistency freshness) const;
  bool falls(std::uint64_t percent) { return !etcd_.is_calm() && dice_.percent(percent); }
  template <class T>
  static Result<T> no_answer() {
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, "no answer in time");
  }

  EventLoop& loop_;
  Machine& machine_;
  Etcd& etcd_;
  const Faults faults_;
  Dice dice_;
  bool is_cut_off_ = false;
  std::function<void()> changed_;
  std::shared_ptr<bool> here_ = std::make_shared<bool>(true);
};

}  // namespace meridian::sim

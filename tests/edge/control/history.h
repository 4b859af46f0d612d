#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/wire/event.h"

namespace meridian::test {

// What a control plane has said, made up: a log of purges and other entries with gaps between them.
class History {
 public:
  explicit History(std::uint64_t epoch = 1, std::uint64_t first = 1, std::uint64_t era = 0)
      : epoch_(epoch), next_(first), era_(era) {}

  const wire::ControlStreamEvent& purge(const std::string& tag, std::uint64_t skip = 0) {
    return add("purge", R"({"mode":"hard","targets":[{"tag":")" + tag + R"("}]})", skip);
  }
  const wire::ControlStreamEvent& add(const std::string& kind, const std::string& body,
                                      std::uint64_t skip = 0) {
    wire::ControlStreamEvent event;
    event.type = wire::ControlStreamEvent::Type::kDelta;
    event.epoch = epoch_;
    event.prev = seq();
    event.seq = next_ + skip;
    next_ = event.seq + 1;
    event.time_ms = time_of(event.seq);
    event.kind = kind;
    event.body = body;
    event.chain = wire::extend_log_checksum(chain(), event.seq, event.time_ms, kind, body);
    deltas_.push_back(event);
    return deltas_.back();
  }
  void elect() { ++epoch_; }
  static std::int64_t time_of(std::uint64_t seq) {
    return 1'700'000'000'000 + static_cast<std::int64_t>(seq % 1'000'000) * 1000;
  }

  std::uint64_t seq() const { return deltas_.empty() ? 0 : deltas_.back().seq; }
  std::uint64_t chain() const { return deltas_.empty() ? 0 : deltas_.back().chain; }
  std::uint64_t epoch() const { return epoch_; }
  const std::vector<wire::ControlStreamEvent>& deltas() const { return deltas_; }

  wire::ControlStreamEvent heartbeat() const {
    wire::ControlStreamEvent event;
    event.epoch = epoch_;
    event.seq = seq();
    event.chain = chain();
    return event;
  }
  // After so many deltas, with purges up to `floor` forgotten.
  wire::ControlStreamEvent snapshot(std::size_t count, std::uint64_t floor = 0) const {
    wire::ControlStreamEvent event;
    event.type = wire::ControlStreamEvent::Type::kSnapshot;
    std::string kept;
    for (std::size_t i = 0; i < count; ++i) {
      const wire::ControlStreamEvent& delta = deltas_[i];
      event.epoch = delta.epoch, event.seq = delta.seq, event.chain = delta.chain;
      if (delta.kind != "purge" || delta.seq <= floor) continue;
      kept += (kept.empty() ? "" : ",") + ("{\"seq\":" + std::to_string(delta.seq)) +
              ",\"time_ms\":" + std::to_string(delta.time_ms) + ",\"purge\":" + delta.body + "}";
    }
    event.body = R"({"purges":{"era":)" + std::to_string(era_) + R"(,"floor":)" + std::to_string(floor) +
                 R"(,"kept":[)" + kept + R"(]},"config":{"version":)" + std::to_string(count) + "}}";
    return event;
  }
  wire::ControlStreamEvent snapshot() const { return snapshot(deltas_.size()); }

 private:
  std::uint64_t epoch_;
  std::uint64_t next_;
  std::uint64_t era_;
  std::vector<wire::ControlStreamEvent> deltas_;
};

// What an index would know.
class Sink final : public edge::PurgeSink {
 public:
  void apply(std::span<const edge::SequencedPurge> purges) override {
    for (const edge::SequencedPurge& purge : purges) {
      applied[purge.seq] = serialize(purge.purge);
      times_s[purge.seq] = purge.time_s;
    }
  }
  void revalidate_objects_before(std::uint64_t seq) override { floor = std::max(floor, seq); }
  void record_applied_seq(std::uint64_t seq) override { applied_seq = std::max(applied_seq, seq); }
  void set_revalidate_all(bool on) override { distrusts = on; }

  std::map<std::uint64_t, std::string> applied;
  std::map<std::uint64_t, std::int64_t> times_s;
  std::uint64_t floor = 0;
  std::uint64_t applied_seq = 0;
  bool distrusts = false;
};

class Subscriber final : public edge::ControlSubscriber {
 public:
  void on_snapshot(std::uint64_t, const SnapshotSections& all, bool is_other) override {
    members = all;
    changes.clear();
    other_histories += is_other ? 1 : 0;
  }
  void on_delta(const wire::ControlStreamEvent& delta) override { changes.insert(delta.seq); }

  SnapshotSections members;
  std::set<std::uint64_t> changes;
  int other_histories = 0;
};

}  // namespace meridian::test

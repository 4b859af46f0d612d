#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/log_entry.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {

// The lost entries on which an operator has decided. A follower that was away during the decision finds it
// here. Part of ClusterState, from entries such as
//
//   {"decision":"keep","lost":[{"secrets":false,"era":1766000000000000,"seq":120}]}
class RecoveryDecisions {
 public:
  static constexpr std::string_view kKind = "recovery";
  static constexpr std::uint64_t kLogFormat = 4;
  static constexpr std::size_t kMaxRanges = 64;

  // The entries of `era` up to `seq`. Secrets travel in a stream of their own, so they are decided
  // separately.
  struct LostRange {
    bool is_of_secrets = false;
    std::uint64_t era = 0;
    std::uint64_t seq = 0;
  };

  bool covers(const LostRange& range) const;
  // Drops the oldest range beyond kMaxRanges.
  void add(const LostRange& range);
  std::string make_payload(std::string_view decision) const;
  // Returns false if the payload is malformed.
  [[nodiscard]] bool apply(const LogEntry& entry);

  // Writes nothing without a decision, so that older releases can read the snapshot.
  void write_snapshot_json(wire::JsonWriter& to) const;
  void read_snapshot_json(wire::JsonObjectReader& fields);

 private:
  std::vector<LostRange> ranges_;
};

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "control-plane/log/entry.h"
#include "control-plane/log/shared_value.h"
#include "lib/wire/json.h"
#include "lib/wire/json_fields.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// A verdict with the entry that says so.
struct VerdictRecord {
  wire::Verdict verdict;
  std::uint64_t seq = 0;
  std::int64_t since_ms = 0;  // of the region's state; 0 if only single addresses have ever had faults
};

// The last verdict on each region that was ever lost. Part of State: a pure fold of the entries of kind
// "verdict" (lib/wire/verdict.h), which only a leader writes, and only while the fleet's document has
// `health`. A value whose copies share the large part.
class RegionVerdicts {
 public:
  // As many as the document may have. The oldest is dropped first.
  static constexpr std::size_t kMaxRegions = 1000;

  bool empty() const { return regions_->empty(); }
  const std::map<std::string, VerdictRecord, std::less<>>& regions() const { return *regions_; }
  // Returns nullptr if the region was never lost.
  const VerdictRecord* find(std::string_view region) const;

  // False: the payload is malformed.
  [[nodiscard]] bool apply(const LogEntry& entry);
  // As a list: each verdict with `seq` and `since_ms`.
  void write(wire::JsonWriter& to) const;
  // Reads the output of write().
  void read(std::string_view name, wire::JsonObjectReader& fields);

 private:
  void store_verdict(VerdictRecord verdict);

  CowValue<std::map<std::string, VerdictRecord, std::less<>>> regions_;
};

}  // namespace meridian::control

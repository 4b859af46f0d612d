#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// Chooses the regions that get clients while none is known to serve. One that refuses connections serves
// nobody, but one that is silent to a single location may only be cut off from it. One that has served may
// be restarting, unlike one that has never started. The caller supplies monotonic time.
class SilentRegionFallback {
 public:
  // Call after each count.
  void update(const std::vector<wire::RegionHealthVerdict>& verdicts, bool are_all_dead, std::int64_t now_ms);
  // Makes the chosen regions ill, which ranks above dead. `reached` lists the regions that have ever
  // answered. With `do_all_fail`, every address of the living regions fails too.
  void apply(const std::set<std::string>& reached, std::vector<wire::RegionHealthVerdict>& verdicts,
             bool do_all_fail = false) const;

 private:
  bool is_partitioned() const;

  std::map<std::string, std::int64_t> silent_since_ms_;  // by region
  std::optional<std::int64_t> due_ms_;
  bool is_due_ = false, are_all_dead_ = false;
};

}  // namespace meridian::verdicts

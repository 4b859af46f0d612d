#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "lib/verdicts/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// Ranks an address that a new configuration adds as failing, until it passes this node's probes. A firewall
// may hide it from this node. So once the votes have had time to find a failure, the wait continues only
// while all observers with a result fail at the address.
//
// The addresses of the first configuration are presumed to serve, because votes find those that do not. But
// observers abstain on a family that has never answered, so its IPv6 addresses lose that presumption after
// the same time, unless one of them has served. The caller supplies monotonic time.
class UnprovenAddresses {
 public:
  using RegionAndAddress = std::pair<std::string, std::string>;

  UnprovenAddresses() = default;
  // `waiting` is the result of addresses() before a restart.
  explicit UnprovenAddresses(std::set<std::string> waiting) : restored_(std::move(waiting)) {}

  // Returns true if any address waits.
  // `failure_ms` is the time that the probes of a silent address take to fail.
  bool set_listed(std::set<RegionAndAddress> listed, std::int64_t interval_ms, std::int64_t failure_ms,
                  std::int64_t now_ms);
  // The first report is this node's own.
  void apply_reports(std::span<const ObserverReport> reports, std::int64_t now_ms);
  void add_faults(std::vector<wire::RegionHealthVerdict>& verdicts) const;
  std::set<std::string> addresses() const;
  // Returns the addresses that still wait after the time for votes, and that `verdicts` do not mention.
  std::vector<std::string> unreached(std::span<const wire::RegionHealthVerdict> verdicts) const;

 private:
  struct Wait {
    enum class Stage : std::uint8_t { kPresumed, kNew, kOverdue };
    std::int64_t earliest_ms = 0;  // earlier observations may be those of the old configuration
    std::int64_t votes_ms = 0;     // from this time, other observers count too
    Stage stage = Stage::kNew;
  };
  std::set<std::string> restored_;
  std::optional<std::set<RegionAndAddress>> listed_;
  std::map<RegionAndAddress, Wait> waits_;
};

}  // namespace meridian::verdicts

#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lib/recovery/messages.h"
#include "lib/wire/event.h"
#include "lib/wire/fleet_config.h"

namespace meridian::recovery {

// The members of a snapshot's state, as (name, JSON).
using Sections = std::vector<std::pair<std::string, std::string>>;

// Filters a follower's event stream, so that a log that has lost entries undoes nothing. The follower then
// holds each record in which its own state differs from the log: the configuration, a drain, an edge or a
// verdict. All other events pass, and so do later writes to a held drain, edge or verdict. A control node
// releases a record when the log agrees with it, or when an operator has decided.
//
// No I/O, clock or threads.
class RetainedState {
 public:
  // The leader needs this long to replace the verdicts of a backup by its own.
  static constexpr std::int64_t kVerdictHoldMs = 30'000;

  // Returns the mark of a follower at this position of the event stream.
  HistoryMark mark_at(std::uint64_t era, std::uint64_t seq, std::uint64_t chain) const;

  // Returns the sections to use. `lost` is the follower's previous position if the node has said that its
  // log lacks it.
  Sections filter_snapshot(Sections logged, std::int64_t time_ms, const std::optional<HistoryMark>& lost);
  // Returns the event to use, or nullopt if it must be skipped. Purges need not be passed in.
  std::optional<wire::ControlStreamEvent> filter_delta(wire::ControlStreamEvent delta);

  // Returns nullptr if nothing is held.
  const std::shared_ptr<const HoldReport>& report() const { return report_; }
  // Returns true if the follower, which is `at` this position, must request a snapshot. That completes a
  // release.
  bool apply_answer(const HoldAnswer& answer, const HistoryMark& at, std::int64_t now_ms);

  // Returns the section to store atomically with the unfiltered sections.
  Sections::value_type own_section() const;
  // For a follower that stores no events: the unfiltered state, in two parts because the second is large.
  Sections logged_records() const;
  std::string logged_config() const;
  // Resets this object to stored sections, and returns the sections to use.
  Sections load(Sections stored);

 private:
  // Returns the keys of the records that were written after `time_ms_`.
  std::set<std::string> read_sections(const Sections& sections);
  void begin_hold(const Records& before, const std::set<std::string>& newer);
  void on_logged_change(const std::string& key, const std::string& before);
  Sections with_held_records(Sections sections) const;
  void update_report();

  wire::FleetConfigVersions config_;
  Records logged_;  // without the configuration
  std::uint64_t ca_ = 0;
  std::int64_t time_ms_ = 0;  // a node's time of the last event
  Records held_;
  HistoryMark lost_;
  std::set<std::string> released_;
  std::optional<std::int64_t> first_answer_ms_;
  std::shared_ptr<const HoldReport> report_;
};

// Returns a drain, an edge or a verdict without the members that describe its log entry. Returns "" for an
// ended drain, and for an edge that is removed or has no certificate.
std::string normalize_record(const wire::Json& record);

}  // namespace meridian::recovery

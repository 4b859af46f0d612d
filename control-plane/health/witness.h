#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::control {

// An observer that has reported lately, and what it has found.
struct ObserverReport {
  std::string observer;
  std::string region;
  // Whether the observer reaches more than this region and the node that it reports to; nothing: unknown.
  std::optional<bool> has_external_connectivity;
  bool is_late = false;  // the observer's next report is overdue
  std::vector<wire::Observation> observations;
  // Whether its reports show that its region lives. A control node or a name server may outlive the edges
  // there.
  bool is_edge = true;
};

// `age_ms`: since the report came. Returns nullopt if the observer has been silent for so long that it no
// longer counts.
std::optional<ObserverReport> make_observer_report(std::string observer, std::string region,
                                                   const wire::HealthView& sight, std::int64_t age_ms);

}  // namespace meridian::control

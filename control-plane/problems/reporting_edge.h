#pragma once

#include <cstdint>
#include <string>

#include "lib/wire/report.h"

namespace meridian::control {

// An edge that has reported to this node recently, with its latest report.
struct ReportingEdge {
  std::string name = {};
  std::string region = {};
  const wire::EdgeStatusReport* report = nullptr;
  std::int64_t received_wall_ms = 0;
  bool has_wrong_clock = false;
};

}  // namespace meridian::control

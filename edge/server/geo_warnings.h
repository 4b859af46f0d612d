#pragma once

#include <string>
#include <vector>

#include "config/edge_config.h"

namespace meridian::edge {

// A warning for operators if sites need geo data that no source provides; "": no warning. The edge still
// serves, and treats every place as unknown.
std::string unanswered_question(const config::EdgeConfig& config);
// The same, and which database files cannot be used.
std::vector<std::string> geo_warnings(const config::EdgeConfig& config);

}  // namespace meridian::edge

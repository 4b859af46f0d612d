#pragma once

#include <string>
#include <string_view>

#include "config/edge_config.h"
#include "lib/base/result.h"

// The meaning of `require` in a fleet's document for one edge.
namespace meridian::config {

// Checks that this machine has the files of keys and users that the sites name. `config` was made of
// `document`; errors name the place there, as those of effective_config() do, which leaves these files out.
[[nodiscard]] Result<void> check_access_files(const EdgeConfig& config, std::string_view document,
                                              const std::string& name);

// Adds the requirements of a document, as further rules, to the sites that have the same hosts and lack these
// requirements. Returns whether there was any. A document that cannot be read has none.
bool add_access_requirements(std::string_view document, EdgeConfig& to);

}  // namespace meridian::config

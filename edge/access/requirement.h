#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/access/key_source.h"
#include "edge/access/path_readings.h"
#include "lib/base/result.h"

namespace meridian::edge {

// One `require` of a site or a rule, with its keys. Immutable.
struct AccessRequirement {
  config::RequireConfig config;
  // Each is set where the configuration has its key.
  std::shared_ptr<KeySource> signature_keys = {};
  std::shared_ptr<KeySource> token_keys = {};
  std::shared_ptr<KeySource> users = {};
  std::vector<std::string> excepted_readings = {};

  // An exception holds only for a path that matches as it is written, and however an app may read it.
  bool is_path_exempt(std::string_view path, const PathInterpretations& readings) const;
};

// `reach`: the addresses from which keys may be fetched; nullptr: any.
[[nodiscard]] Result<AccessRequirement> make_requirement(
    const config::RequireConfig& config, const std::shared_ptr<const OutboundAddressRules>& allowed_addresses,
    KeySourceRegistry& registry);

}  // namespace meridian::edge

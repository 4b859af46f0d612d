#pragma once

#include <string>
#include <string_view>

#include "config/edge_config.h"

// Parses the one-string shorthand for a YAML mapping, as in `login: admins`. `folder` is the base of relative
// paths. Returns false if the text is invalid.
namespace meridian::config {

bool parse_shorthand(std::string_view text, const std::string& folder, RedirectConfig& to);
bool parse_shorthand(std::string_view text, const std::string& folder, RequireSignatureConfig& to);
bool parse_shorthand(std::string_view text, const std::string& folder, RequireLoginConfig& to);

}  // namespace meridian::config

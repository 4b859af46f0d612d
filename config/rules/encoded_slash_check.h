#pragma once

#include <string_view>

#include "config/rules/rule_set.h"
#include "config/site_overrides.h"

namespace meridian::config {

// Returns true if the target's path has an encoded slash and some rule sets `deny`. Rules do not read "%2F"
// as a slash, but a bucket does, so such a path could name a denied object.
inline bool may_evade_deny_rule(const RuleSet& rules, std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  if (path.find("%2F") == std::string_view::npos && path.find("%2f") == std::string_view::npos) return false;
  for (std::uint32_t i = 0; i < rules.size(); ++i) {
    if (rules.at(i).settings->values.deny != DenyStatus::kOff) return true;
  }
  return false;
}

}  // namespace meridian::config

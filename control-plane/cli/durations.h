#pragma once

#include <string>

#include "config/values.h"

namespace meridian::cli {

// Replaces a duration in the format of configurations by milliseconds. Returns an error message, or "". A
// bare number is refused, as it would be taken for seconds.
inline std::string convert_duration_to_ms(std::string& text) {
  if (const auto ms = config::parse(config::Milliseconds{}, text)) {
    text = std::to_string(*ms);
    return {};
  }
  if (config::parse(config::Count{}, text)) return text + ": a duration needs a unit, as in " + text + "s";
  return text + ": must be " + std::string(config::expected(config::Milliseconds{}));
}

}  // namespace meridian::cli

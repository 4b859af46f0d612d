#pragma once

#include <string_view>

namespace meridian::probe {

// The Host header of health probes. No site can use this name (RFC 6761 section 6.4), so probes shadow no
// application path, and even an edge without sites responds.
inline constexpr std::string_view kHealthProbeHost = "health.meridian.invalid";

}  // namespace meridian::probe

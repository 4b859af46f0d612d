#pragma once

#include <string_view>

namespace meridian::probe {

// The host by which observers ask whether an edge serves. No site can have it (RFC 6761 section 6.4), so the
// question hides no path of an app, and even an edge without sites answers.
inline constexpr std::string_view kHealthProbeHost = "health.meridian.invalid";

}  // namespace meridian::probe

#pragma once

#include <string_view>

namespace meridian::lab {

// The contents of config/examples/world.yaml, embedded at build time.
extern const std::string_view kExampleWorld;

}  // namespace meridian::lab

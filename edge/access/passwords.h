#pragma once

#include <string>

namespace meridian::edge {

// Returns true if `password` matches `hash`, which has any scheme that signing::HtpasswdUsers accepts. May
// take seconds of CPU time.
bool verify_password(const std::string& hash, const std::string& password);

}  // namespace meridian::edge

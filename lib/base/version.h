#pragma once

#include <string>
#include <string_view>

// build_version() is defined in a generated file (lib/cmake/version.cmake), so that a new commit recompiles
// only that file.
namespace meridian {

// Returns the version number, followed by the commit if the build knows it: "0.2.0+1a2b3c4".
// Async-signal-safe.
const char* build_version();

// Returns a value for the User-Agent header: "meridian-edge/0.2.0+1a2b3c4".
inline std::string make_user_agent(std::string_view program) {
  return std::string(program) + "/" + build_version();
}

// Returns the output of --version, without a newline: "meridian-edge 0.2.0+1a2b3c4".
inline std::string format_version_line(std::string_view program) {
  return std::string(program) + " " + build_version();
}

}  // namespace meridian

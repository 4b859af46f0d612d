#pragma once

#include <string_view>

// The words with which the cause of `origin-degraded` says that other edges fetch in place of this one.
namespace meridian::wire {

inline constexpr std::string_view kRelayedCause = "the edge fetches through other edges";
inline constexpr std::string_view kDivertedCause = "it sends those requests through another region";

inline bool names_detour(std::string_view cause) {
  return cause.contains(kRelayedCause) || cause.contains(kDivertedCause);
}

}  // namespace meridian::wire

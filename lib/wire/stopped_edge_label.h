#pragma once

#include <string_view>

namespace meridian::wire {

// The label of a stopped edge. Its value is the start time of the process that stopped. Unlike a new kind of
// entry, a label can be read by the nodes and edges of every release.
inline constexpr std::string_view kStoppedEdgeLabel = "meridian.stopped";

}  // namespace meridian::wire

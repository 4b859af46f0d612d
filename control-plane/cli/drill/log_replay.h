#pragma once

#include <string>

#include "control-plane/cli/drill/traffic_mix.h"

namespace meridian::drill {

// Reads an edge's JSON access log, and locates its clients with the world's GeoIP files. A few bad lines are
// skipped and named in the notes; a file with more bad lines than good ones is an error.
[[nodiscard]] Result<TrafficReplay> load_replay(const std::string& log_file, const DrillTopology& world);

}  // namespace meridian::drill

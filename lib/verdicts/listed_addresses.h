#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/verdicts/observer_report.h"

namespace meridian::verdicts {

using AddressesByRegion = std::map<std::string, std::vector<std::string>>;

// Removes from the reports what they do not know about the addresses that a name server hands out. An
// observer with another version of the configuration probes other addresses under the same region's name.
// The first report is the name server's own.
void restrict_to_listed_addresses(const AddressesByRegion& listed, std::vector<ObserverReport>& reports);

}  // namespace meridian::verdicts

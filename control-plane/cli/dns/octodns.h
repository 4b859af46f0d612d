#pragma once

#include <string>

#include "control-plane/cli/dns/export_plan.h"
#include "lib/base/result.h"

namespace meridian::cli::dns_export {

// Returns a zone file with dynamic records for octoDNS's YamlProvider. May add warnings to `plan`.
[[nodiscard]] Result<std::string> generate_octodns_zone(DnsExportPlan& plan);

}  // namespace meridian::cli::dns_export

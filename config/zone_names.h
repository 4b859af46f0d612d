#pragma once

#include <string>

#include "config/fleet_config.h"
#include "lib/dns/name.h"
#include "lib/dns/wire.h"

// The names of the zone in `steering`, as the checks and meridian-dns read them.
namespace meridian::config {

class Diagnostics;
void check_zone(const FleetConfig& config, Diagnostics& problems);

dns::Type to_dns_type(RecordType type);

// These need a checked `zone` and `contact`.
dns::Name zone_name(const SteeringConfig& steering);
dns::Name zone_contact(const SteeringConfig& steering);
// Returns an error if `contact` is not a plain mail address.
[[nodiscard]] Result<dns::Name> parse_zone_contact(const SteeringConfig& steering);
// Reads the name of a site or a record as dns::Name::parse_owner() does, relative to `zone`.
[[nodiscard]] Result<dns::Name> parse_name_in_zone(const SteeringConfig& steering, const std::string& name);

}  // namespace meridian::config

#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "edge/access/auth_key_source.h"
#include "edge/control/fleet_config_loader.h"
#include "edge/problems/detected_problem.h"
#include "edge/store/ssd_tier_controller.h"
#include "edge/tiers/memcached/server_pool.h"
#include "lib/geo/database_reloader.h"

// Detects the problems that the current state of a component shows, without any history.
namespace meridian::edge {

// `now_ms` is monotonic time.
void detect_dead_memcached(const memcached::ServerPool& pool, std::int64_t now_ms, DetectedProblems& to);
void detect_unusable_ssd(const SsdTierController& ssd, const std::string& path, DetectedProblems& to);
void detect_old_geo_files(const std::vector<geo::DatabaseReloader::WatchedFile>& files, std::int64_t wall_ms,
                          DetectedProblems& to);
void detect_unusable_keys(const std::vector<std::shared_ptr<AuthKeySource>>& sources, DetectedProblems& to);
// `reload_error` is why the last reload of `file` failed, or "".
void detect_refused_config(const FleetConfigStatus& fleet, const std::string& file,
                           const std::string& reload_error, DetectedProblems& to);
// `reasons` has the secrets whose new value the edge has refused, by name.
void detect_refused_secrets(const std::map<std::string, std::string>& reasons, DetectedProblems& to);

}  // namespace meridian::edge

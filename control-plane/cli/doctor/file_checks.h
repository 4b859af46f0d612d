#pragma once

#include <span>
#include <string>
#include <string_view>

#include "control-plane/cli/doctor/check_context.h"
#include "control-plane/cli/doctor/findings.h"

namespace meridian::doctor {

// A named check of a configuration file or its machine. A check that cannot run reports no error or warning.
struct FileCheck {
  std::string_view name;
  void (*run)(const CheckContext&, Findings&);
};
// Returns all checks of a configuration file and its machine, in report order.
std::span<const FileCheck> file_checks();

void check_open_file_limit(const CheckContext& subject, Findings& to);
void check_max_map_count(const CheckContext& subject, Findings& to);
void check_locked_memory(const CheckContext& subject, Findings& to);
void check_memory_limit(const CheckContext& subject, Findings& to);

void check_ssd_cache_disk(const CheckContext& subject, Findings& to);
void check_data_and_log_disks(const CheckContext& subject, Findings& to);
void check_geo_databases(const CheckContext& subject, Findings& to);

void check_certificate_expiry(const CheckContext& subject, Findings& to);
void check_certificate_keys(const CheckContext& subject, Findings& to);
void check_certificate_names(const CheckContext& subject, Findings& to);

void check_origins(const CheckContext& subject, Findings& to);
void check_control_nodes(const CheckContext& subject, Findings& to);
void check_memcached(const CheckContext& subject, Findings& to);
void check_peers(const CheckContext& subject, Findings& to);
void check_etcd(const CheckContext& subject, Findings& to);
void check_clock_skew(const CheckContext& subject, Findings& to);

void check_pending_restart(const CheckContext& subject, Findings& to);
void check_edge_status(const CheckContext& subject, Findings& to);

// Returns how messages refer to the edge: "the running edge" or "an edge that is started from here".
std::string_view edge_description(const CheckContext& subject);
// Returns the program's systemd unit name.
std::string systemd_unit_name(const CheckContext& subject);

}  // namespace meridian::doctor

#pragma once

#include <span>
#include <string>
#include <string_view>

#include "control-plane/cli/doctor/findings.h"
#include "control-plane/cli/doctor/subject.h"

namespace meridian::doctor {

// Checks one thing and reports its problems. A check that cannot tell reports no finding.
struct FileCheck {
  std::string_view name;
  void (*run)(const CheckContext&, Findings&);
};
// All checks of a configuration file and the machine that it is for, in the order of a report.
std::span<const FileCheck> file_checks();

// --- the checks, by what they look at

void check_open_files(const CheckContext& subject, Findings& to);
void check_max_map_count(const CheckContext& subject, Findings& to);
void check_locked_memory(const CheckContext& subject, Findings& to);
void check_memory(const CheckContext& subject, Findings& to);

void check_ssd(const CheckContext& subject, Findings& to);
void check_folders(const CheckContext& subject, Findings& to);
void check_geo(const CheckContext& subject, Findings& to);

void check_certificate_expiry(const CheckContext& subject, Findings& to);
void check_certificate_keys(const CheckContext& subject, Findings& to);
void check_certificate_names(const CheckContext& subject, Findings& to);

void check_origins(const CheckContext& subject, Findings& to);
void check_control_nodes(const CheckContext& subject, Findings& to);
void check_memcached(const CheckContext& subject, Findings& to);
void check_peers(const CheckContext& subject, Findings& to);
void check_etcd(const CheckContext& subject, Findings& to);
void check_clock(const CheckContext& subject, Findings& to);

void check_pending_restart(const CheckContext& subject, Findings& to);
void check_edge_status(const CheckContext& subject, Findings& to);

// --- what they share

// The edge's name in a message: "the running edge" or "an edge that is started from here".
std::string_view edge_description(const CheckContext& subject);
// The program's unit name for `systemctl`.
std::string systemd_unit_name(const CheckContext& subject);

}  // namespace meridian::doctor

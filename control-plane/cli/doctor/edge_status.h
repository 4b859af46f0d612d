#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "lib/wire/json.h"

// Functions that report the problems in an edge's /readyz status JSON (edge/admin/status_json.h). Edges that
// run older releases omit some fields.
namespace meridian::doctor {

// Returns a JSON object's member as text, or "" if it is missing.
std::string json_member_text(const wire::Json& json, std::string_view name);

// Reports configuration changes that take effect only after the edge restarts.
void report_pending_restart(const wire::Json& status, DiagnosticFindings& to);

// Reports the problems in an edge's /readyz status that cannot be detected from outside the edge. They
// concern its cache tiers, geolocation databases, BGP announcements and journal.
void report_edge_internal_problems(const wire::Json& status, DiagnosticFindings& to);
// Reports the certificate, name resolution and origin problems in an edge's status. The command `meridian
// doctor` also finds these directly when run on the edge's machine.
void report_cert_dns_origin_problems(const wire::Json& status, DiagnosticFindings& to);

}  // namespace meridian::doctor

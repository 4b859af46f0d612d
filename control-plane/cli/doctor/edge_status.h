#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "lib/wire/json.h"

// The status that an edge reports at /readyz (edge/admin/status_json.h). Older edges report less.
namespace meridian::doctor {

// A member of an object as text; "" when it is missing.
std::string json_text_at(const wire::Json& json, std::string_view name);

// Reports what waits for a restart of the edge.
void report_pending_restart(const wire::Json& status, Findings& to);

// Reports troubles that the edge alone sees: with its tiers, its database files of places, its announcements
// and its journal.
void report_edge_problems(const wire::Json& status, Findings& to);
// The troubles that a check of the edge's machine finds too: certificates, names, origins.
void report_machine_problems(const wire::Json& status, Findings& to);

}  // namespace meridian::doctor

#pragma once

#include <span>
#include <string>

#include "control-plane/steering/snapshot.h"

// Events that change regions after the document that names them. Pure functions.
namespace meridian::control::steering {

// A region that the snapshot does not have is skipped.
void add_verdict(const wire::Verdict& verdict, Snapshot& to);
// `regions`: the names of all that drain.
void set_draining(std::span<const std::string> regions, Snapshot& to);

// The regions and sites of another document, at the same time and with the regions' current verdicts and
// drains.
Snapshot with_events_of(const Snapshot& now, Snapshot other);

}  // namespace meridian::control::steering

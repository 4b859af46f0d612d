#pragma once

#include "config/observe_config.h"
#include "config/tables.h"
#include "config/value_constraints.h"

// Visitors over the parameter tables of the `observe` block, like those in config/tables.h.
namespace meridian::config {

#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, ObserveConfig& to) {
#include "config/params/observe.def"
}
template <class Visitor>
void visit(Visitor& visitor, DnsObserveConfig& to) {
#include "config/params/dns_observe.def"
#include "config/params/observe.def"
}

#include "config/table_end.def"

}  // namespace meridian::config

#pragma once

#include "config/origin_server_config.h"
#include "config/tables.h"
#include "config/value_constraints.h"

// Visitors over the parameter tables of meridian-origin, like those in config/tables.h.
namespace meridian::config {

#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, HeaderRuleConfig& to) {
#include "config/params/header_rule.def"
}
template <class Visitor>
void visit(Visitor& visitor, FaultConfig& to) {
#include "config/params/fault.def"
}
template <class Visitor>
void visit(Visitor& visitor, FaultListConfig& to) {
#include "config/params/fault_list.def"
}
template <class Visitor>
void visit(Visitor& visitor, OriginServerConfig& to) {
#include "config/params/origin_server.def"
}

#include "config/table_end.def"

}  // namespace meridian::config

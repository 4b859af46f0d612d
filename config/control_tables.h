#pragma once

#include "config/control_config.h"
#include "config/observe_tables.h"
#include "config/tables.h"
#include "config/value_constraints.h"

// Visitors over the parameter tables of meridian-control, like those in config/tables.h.
namespace meridian::config {

#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, ControlTlsConfig& to) {
#include "config/params/control_tls.def"
}
template <class Visitor>
void visit(Visitor& visitor, ControlEtcdConfig& to) {
#include "config/params/control_etcd.def"
}
template <class Visitor>
void visit(Visitor& visitor, ControlRatesConfig& to) {
#include "config/params/control_rates.def"
}
template <class Visitor>
void visit(Visitor& visitor, ControlConfig& to) {
#include "config/params/control.def"
}

#include "config/table_end.def"

}  // namespace meridian::config

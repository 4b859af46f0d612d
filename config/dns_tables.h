#pragma once

#include "config/dns_config.h"
#include "config/observe_tables.h"
#include "config/tables.h"
#include "config/value_constraints.h"

// Visitors over the parameter tables of meridian-dns, like those in config/tables.h.
namespace meridian::config {

#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, DnsListenConfig& to) {
#include "config/params/dns_listen.def"
}
template <class Visitor>
void visit(Visitor& visitor, DnsControlConfig& to) {
#include "config/params/dns_control.def"
}
template <class Visitor>
void visit(Visitor& visitor, DnsConfig& to) {
#include "config/params/dns.def"
}

#include "config/table_end.def"

}  // namespace meridian::config

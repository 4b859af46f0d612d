#pragma once

#include "config/tables.h"
#include "config/value_constraints.h"
#include "config/world_config.h"

// Walks the parameter tables of meridian-lab, as config/tables.h does for an edge.
namespace meridian::config {

#include "config/table_visits.def"

template <class Visitor>
void visit(Visitor& visitor, WorldRegionConfig& to) {
#include "config/params/world_region.def"
}
template <class Visitor>
void visit(Visitor& visitor, WorldPlaceConfig& to) {
#include "config/params/world_place.def"
}
template <class Visitor>
void visit(Visitor& visitor, WorldLinkConfig& to) {
#include "config/params/world_link.def"
}
template <class Visitor>
void visit(Visitor& visitor, LabTopologyConfig& to) {
#include "config/params/world.def"
}

#include "config/table_end.def"

}  // namespace meridian::config

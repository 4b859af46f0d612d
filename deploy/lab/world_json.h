#pragma once

#include <sys/types.h>

#include <functional>
#include <string>

#include "deploy/lab/configurations.h"

namespace meridian::lab {

// DIR/world.json: what runs where, for programs that work with the world. `entrance_of` gives the file of a
// network for setns(2), `pid_of` the process of a service. Pure.
std::string format_world_json(const LabLayout& layout, const LabPaths& folders,
                              const std::function<std::string(std::size_t place)>& entrance_of,
                              const std::function<pid_t(const Service&)>& pid_of);

// The same for people, one line for each region and place.
std::string format_lab_summary(const LabLayout& layout);
// One line for each note.
std::string format_layout_notes(const LabLayout& layout);

}  // namespace meridian::lab

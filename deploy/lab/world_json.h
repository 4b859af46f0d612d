#pragma once

#include <sys/types.h>

#include <functional>
#include <string>

#include "deploy/lab/configurations.h"

namespace meridian::lab {

// Returns the contents of DIR/world.json, which describes for other tools what runs where.
// `namespace_path_for` returns a network's namespace file for setns(2), and `pid_of` a service's process ID.
std::string format_world_json(const LabLayout& layout, const LabPaths& folders,
                              const std::function<std::string(std::size_t place)>& namespace_path_for,
                              const std::function<pid_t(const LabService&)>& pid_of);

// Returns a human-readable summary of the lab, one line per region and client location.
std::string format_lab_summary(const LabLayout& layout);
// Formats the layout's notes, one per line.
std::string format_layout_notes(const LabLayout& layout);

}  // namespace meridian::lab

#pragma once

#include "deploy/lab/options.h"

namespace meridian::lab {

// Runs a full lab until standard input closes or a termination signal arrives. Returns the exit status.
int run_lab(const LabOptions& plan);

}  // namespace meridian::lab

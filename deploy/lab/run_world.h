#pragma once

#include "deploy/lab/options.h"

namespace meridian::lab {

// Runs a world until it is asked to end. Returns the exit status.
int run_lab(const LabOptions& plan);

}  // namespace meridian::lab

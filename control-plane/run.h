#pragma once

namespace meridian::control {

// Entry point of meridian-control: parses the command line, runs a ControlNodeProcess and handles signals.
// Returns the exit status.
int run(int argc, char** argv);

}  // namespace meridian::control

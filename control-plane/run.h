#pragma once

namespace meridian::control {

// The program: reads its command line, starts a Program, and turns signals into its commands. Returns the
// exit status.
int run(int argc, char** argv);

}  // namespace meridian::control

#pragma once

namespace meridian::origin {

// Entry point of meridian-origin: parses the command line, runs the server and handles signals. Returns the
// exit status.
int run(int argc, char** argv);

}  // namespace meridian::origin

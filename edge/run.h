#pragma once

namespace meridian::edge {

// Entry point of meridian-edge: parses the command line, runs the Server and handles signals. Returns the
// exit status.
int run(int argc, char** argv);

}  // namespace meridian::edge

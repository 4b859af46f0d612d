#pragma once

#include <cstddef>

namespace meridian {

// From how many bytes on sendfile() sends a body from a PageFile more cheaply than copying it does. That
// differs by processor, memory and virtualisation: sendfile() pays for each page, a copy for each byte.
// Measured on a connection of its own over loopback, which takes some milliseconds.
std::size_t measure_sendfile_threshold();

}  // namespace meridian

#pragma once

#include <cstdint>
#include <string_view>

namespace meridian {

// Sends the state of this process to systemd, as sd_notify(3) describes it: "READY=1", or several such lines.
// Nothing happens in a process that systemd does not wait for.
void notify_systemd(std::string_view lines);

// How often systemd expects "WATCHDOG=1", in milliseconds. 0: never.
std::int64_t watchdog_interval_ms();

}  // namespace meridian

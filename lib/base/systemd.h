#pragma once

#include <cstdint>
#include <string_view>

namespace meridian {

// Sends sd_notify(3) status lines, such as "READY=1", to systemd. Does nothing if NOTIFY_SOCKET is not set.
void notify_systemd(std::string_view lines);

// Returns how often systemd expects "WATCHDOG=1", in milliseconds, or 0 if the watchdog is off.
std::int64_t watchdog_interval_ms();

}  // namespace meridian

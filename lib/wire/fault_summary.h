#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/wire/verdict.h"

// Summaries of address faults for metrics and log messages.
namespace meridian::wire {

// Counts the faulty addresses of each kind (dead, failing, draining and site), for the metric label `fault`.
std::array<std::pair<std::string_view, std::size_t>, 4> count_faults_by_kind(
    const std::vector<AddressFault>& faults);

// Returns a text such as "192.0.2.11 is dead, 192.0.2.12 is failing for site shop".
std::string describe(const std::vector<AddressFault>& faults);

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

namespace meridian::lab {

// The effect of a link on packets: delay, jitter, loss and bandwidth.
struct LinkShape {
  std::int64_t delay_ns = 0;   // one-way delay
  std::int64_t jitter_ns = 0;  // maximum random extra delay per packet; packets stay in order
  double loss = 0;             // fraction of packets dropped, 0 to 1
  std::uint64_t rate = 0;      // bits per second; 0 means no limit

  bool operator==(const LinkShape&) const = default;
};

// Parses link properties, such as "40ms" or "40ms,jitter=5ms,loss=0.01,rate=100mbit".
[[nodiscard]] Result<LinkShape> parse_link_shape(std::string_view text);

// Directed links, as (from, to) indexes into `names`. parse_link_selector() accepts "eu:us" (both
// directions), "eu>us" (one direction), "eu" (all links from and to it) and "*" (all links).
using DirectedLinks = std::vector<std::pair<std::size_t, std::size_t>>;
[[nodiscard]] Result<DirectedLinks> parse_link_selector(std::string_view text,
                                                        const std::vector<std::string>& names);

}  // namespace meridian::lab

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
  std::int64_t delay_ns = 0;   // one way
  std::int64_t jitter_ns = 0;  // random additional delay up to this, for each packet; packets stay in order
  double loss = 0;             // share of packets, 0 to 1
  std::uint64_t rate = 0;      // bits per second; 0: no limit

  bool operator==(const LinkShape&) const = default;
};

// "40ms", "40ms,jitter=5ms,loss=0.01,rate=100mbit".
[[nodiscard]] Result<LinkShape> parse_link_shape(std::string_view text);

// Links between networks, as pairs (from, to) of their places in `names`: "eu:us" both ways, "eu>us" one,
// "eu" all ways from and to it, "*" every way there is.
using DirectedLinks = std::vector<std::pair<std::size_t, std::size_t>>;
[[nodiscard]] Result<DirectedLinks> parse_link_selector(std::string_view text,
                                                        const std::vector<std::string>& names);

}  // namespace meridian::lab

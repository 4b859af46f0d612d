#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace meridian::drill {

// A request that clients send.
struct RequestTarget {
  std::string path;
  std::size_t site = 0;  // index in Load::servers
  std::string method = "GET";
  std::string fields = {};                  // a block of header fields
  std::vector<int> expected_statuses = {};  // 4xx statuses that are no failure

  bool operator==(const RequestTarget&) const = default;
};

}  // namespace meridian::drill

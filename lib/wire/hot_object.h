#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

// One of an edge's most requested cached responses, as listed to another edge on request. The list has one
// JSON line per object, most requested first:
//
//   {"url":"https://shop.example.test/a.css","fields":{"accept-encoding":"br,gzip"},"bytes":5120}
namespace meridian::wire {

struct HotObject {
  // The URL path at which an edge serves its list of hot objects. Edges without this feature respond with
  // 404.
  static constexpr std::string_view kPath = "/.meridian/hot-objects";
  static constexpr std::size_t kMaxUrlBytes = 16 * 1024;
  static constexpr std::size_t kMaxFields = 32;
  // Maximum size of the response that lists an edge's hot objects.
  static constexpr std::size_t kMaxListBytes = std::size_t{2} << 20U;

  std::string url = {};  // the URL as requested from the origin

  // The request header fields that select this variant, with lower-case names.
  std::vector<std::pair<std::string, std::string>> fields = {};
  std::uint64_t bytes = 0;  // size in memory
  bool operator==(const HotObject&) const = default;
};

// Appends the object's JSON line. Returns false and appends nothing if a string is not valid UTF-8 or a size
// limit is exceeded.
bool append_hot_object_line(const HotObject& object, std::string& to);
// Parses one line of the list, ignoring unknown JSON members.
[[nodiscard]] Result<HotObject> parse_hot_object(std::string_view line);

}  // namespace meridian::wire

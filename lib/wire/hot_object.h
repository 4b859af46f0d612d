#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

// One of the stored responses that the clients of an edge request most, as the edge tells another one that
// asks for them: a line of JSON for each, the most requested first. Pure functions.
//
//   {"url":"https://shop.example.test/a.css","fields":{"accept-encoding":"br,gzip"},"bytes":5120}
namespace meridian::wire {

struct HotObject {
  // The path of the question. Edges that do not know it answer 404.
  static constexpr std::string_view kPath = "/.meridian/hot-objects";
  static constexpr std::size_t kMaxUrlBytes = 16 * 1024;
  static constexpr std::size_t kMaxFields = 32;
  // The size limit of a whole answer.
  static constexpr std::size_t kMaxAnswerBytes = std::size_t{2} << 20U;

  std::string url = {};  // as the origin is asked for it
  // The header fields by which a request gets this variant. Names are in lower case.
  std::vector<std::pair<std::string, std::string>> fields = {};
  std::uint64_t bytes = 0;  // of memory
  bool operator==(const HotObject&) const = default;
};

// Appends the line. False, and nothing is appended: JSON cannot carry the bytes of these texts, or they are
// too long.
bool append_hot_object_line(const HotObject& object, std::string& to);
// Unknown members are ignored.
[[nodiscard]] Result<HotObject> parse_hot_object(std::string_view line);

}  // namespace meridian::wire

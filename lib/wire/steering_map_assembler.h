#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// Reassembles the steering map (lib/steering) from log entries of kind "map". Each entry carries one chunk of
// the map's text:
//
//   {"part":0,"parts":2,"text":"..."}
//
// The last chunk activates the map. Every program that follows the log uses this class. Copying an assembler
// is cheap, because the strings are held by shared_ptr.
class SteeringMapAssembler {
 public:
  static constexpr std::string_view kKind = "map";
  static constexpr std::size_t kMaxParts = 64;

  // Splits a serialized map into the payloads of its log entries.
  static std::vector<std::string> make_entry_payloads(std::string_view text);

  bool empty() const { return text_ == nullptr && pieces_ == nullptr; }
  // Returns the text of the active map, or nullptr if there is none yet.
  const std::shared_ptr<const std::string>& text() const { return text_; }

  // Applies a log entry that carries one chunk of a map's text. Chunk 0 is always accepted and discards any
  // incomplete map, because the previous leader may have stopped before writing all its chunks. Returns false
  // and changes nothing if the payload is malformed or earlier chunks are missing.
  [[nodiscard]] bool apply_chunk_entry(const Json& payload);

  // Writes the members "text", "pieces" and "parts" into an open JSON object, omitting those that are unset.
  void write_json_members(JsonWriter& to) const;
  // Parses the members written by write_json_members(), ignoring any others.
  [[nodiscard]] static Result<SteeringMapAssembler> parse(const Json& json);

 private:
  std::shared_ptr<const std::string> text_;
  // The chunks of an incomplete map, or nullptr if there is none.
  std::shared_ptr<const std::vector<std::string>> pieces_;
  std::uint64_t parts_ = 0;  // total number of chunks of the incomplete map
};

}  // namespace meridian::wire

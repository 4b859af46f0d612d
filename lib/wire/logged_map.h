#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// The map that says which region serves whom (lib/steering), as the log and the event stream carry it: in
// entries of kind "map", each with a piece of the map's text.
//
//   {"part":0,"parts":2,"text":"..."}
//
// The last piece puts the map into force. Every follower of the log applies these entries with this class. A
// value; copies share the texts.
class SteeringMapAssembler {
 public:
  static constexpr std::string_view kKind = "map";
  static constexpr std::size_t kMaxParts = 64;

  // The payloads of the entries that put a map into force.
  static std::vector<std::string> make_entry_payloads(std::string_view text);

  bool empty() const { return text_ == nullptr && pieces_ == nullptr; }
  // The map in force; nullptr: there is none yet.
  const std::shared_ptr<const std::string>& text() const { return text_; }

  // Applies one more entry. The first piece of a map may come at any time, as another leader may have ended
  // in the middle of one. False, and nothing changes: the payload is malformed, or pieces before it are
  // missing.
  [[nodiscard]] bool apply(const Json& payload);

  // Writes the members "text", "pieces" and "parts" to an open object; what is missing is left out.
  void write_members(JsonWriter& to) const;
  // Reads an object with these members, and perhaps others.
  [[nodiscard]] static Result<SteeringMapAssembler> parse(const Json& json);

 private:
  std::shared_ptr<const std::string> text_;
  // The pieces of a map that is not complete; nullptr: there is none.
  std::shared_ptr<const std::vector<std::string>> pieces_;
  std::uint64_t parts_ = 0;  // that it will have
};

}  // namespace meridian::wire

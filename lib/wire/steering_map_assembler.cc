#include "lib/wire/steering_map_assembler.h"

#include <numeric>
#include <utility>

#include "lib/wire/fleet_config.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::wire {
namespace {

constexpr std::size_t kMaxPieceText = 2 * kMaxConfigChunkBytes;
constexpr std::size_t kMaxTextBytes = SteeringMapAssembler::kMaxParts * kMaxPieceText;

}  // namespace

std::vector<std::string> SteeringMapAssembler::make_entry_payloads(std::string_view text) {
  const std::vector<std::string> pieces = split_into_entry_chunks(text);
  std::vector<std::string> payloads;
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    JsonWriter writer(payloads.emplace_back());
    writer.begin_object().key("part").number(i).key("parts").number(pieces.size());
    writer.key("text").string(pieces[i]).end_object();
  }
  return payloads;
}

bool SteeringMapAssembler::apply_chunk_entry(const Json& payload) {
  JsonObjectReader fields(payload, "");
  fields.allow_unknown();
  const std::uint64_t part = fields.read_number("part");
  const std::uint64_t parts = fields.read_number("parts", kMaxParts);
  std::string text = fields.read_string("text", 1, kMaxPieceText);
  if (!fields.finish_validation() || part >= parts) return false;
  std::vector<std::string> pieces;
  if (part > 0) {
    if (pieces_ == nullptr || pieces_->size() != part || parts_ != parts) return false;
    pieces = *pieces_;
  }
  pieces.push_back(std::move(text));
  if (pieces.size() < parts) {
    parts_ = parts;
    pieces_ = std::make_shared<const std::vector<std::string>>(std::move(pieces));
    return true;
  }
  text_ = std::make_shared<const std::string>(std::accumulate(pieces.begin(), pieces.end(), std::string()));
  pieces_ = nullptr;
  parts_ = 0;
  return true;
}

void SteeringMapAssembler::write_json_members(JsonWriter& to) const {
  if (text_ != nullptr) to.key("text").string(*text_);
  if (pieces_ != nullptr) {
    to.key("parts").number(parts_).key("pieces").begin_array();
    for (const std::string& piece : *pieces_) to.string(piece);
    to.end_array();
  }
}

Result<SteeringMapAssembler> SteeringMapAssembler::parse(const Json& json) {
  JsonObjectReader fields(json, "map");
  fields.allow_unknown();
  SteeringMapAssembler map;
  if (fields.has_member("text"))
    map.text_ = std::make_shared<const std::string>(fields.read_string("text", 1, kMaxTextBytes));
  if (const Json* const list =
          fields.has_member("pieces") ? fields.read_array("pieces", kMaxParts) : nullptr) {
    std::vector<std::string> pieces;
    for (const Json& piece : list->items()) pieces.push_back(piece.text());
    map.parts_ = fields.read_number("parts", kMaxParts);
    if (pieces.empty() || pieces.size() >= map.parts_)
      fields.report_invalid("pieces", "must be fewer than parts");
    map.pieces_ = std::make_shared<const std::vector<std::string>>(std::move(pieces));
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return map;
}

}  // namespace meridian::wire

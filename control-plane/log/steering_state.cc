#include "control-plane/log/steering_state.h"

#include <utility>

namespace meridian::control {

bool SteeringState::apply_steering_map_entry(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  const auto before = map_.text();
  if (!json || !map_.apply_chunk_entry(*json)) return false;
  if (map_.text() == before) return true;
  map_seq_ = entry.seq;
  map_since_ms_ = entry.time_ms;
  return true;
}

bool SteeringState::apply_region_drain_entry(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  Result<wire::RegionDrain> drain = json ? wire::parse_region_drain(*json) : Failure(json.error());
  if (!drain) return false;
  const auto known = drains_->find(drain->region);
  const bool is_known = known != drains_->end();
  // Reject a request to end a drain that does not exist; this happens when two callers end it concurrently.
  // Also reject a new drain if kMaxDrains are already active.
  if (!drain->draining ? !is_known : !is_known && drains_->size() >= kMaxDrains) return false;
  if (!drain->draining) {
    if (drain->until_ms && known->second.drain.until_ms != drain->until_ms) return false;
    drains_.mutable_value().erase(drain->region);
    return true;
  }
  std::string region = drain->region;
  drains_.mutable_value().insert_or_assign(
      std::move(region), DrainRecord{*std::move(drain), entry.seq, entry.time_ms, entry.author});
  return true;
}

void SteeringState::write_snapshot_json(wire::JsonWriter& to, bool is_for_edges) const {
  if (client_load_json_ != nullptr && !is_for_edges) to.key("client_load").raw_json(*client_load_json_);
  if (!map_.empty()) {
    to.key("map").begin_object().key("seq").number(map_seq_).key("since_ms").integer(map_since_ms_);
    map_.write_json_members(to);
    to.end_object();
  }
  if (drains_->empty()) return;
  to.key("drains").begin_array();
  for (const auto& [region, kept] : *drains_) {
    to.begin_object();
    write_members(kept.drain, to);
    to.key("seq").number(kept.seq).key("since_ms").integer(kept.since_ms);
    to.key("author").string(kept.author).end_object();
  }
  to.end_array();
}

void SteeringState::read_snapshot_json(wire::JsonObjectReader& fields) {
  if (const wire::Json* const load =
          fields.has_member("client_load") ? fields.read_object("client_load") : nullptr)
    client_load_json_ = std::make_shared<const std::string>(load->to_text());
  if (const wire::Json* const map = fields.has_member("map") ? fields.read_object("map") : nullptr) {
    wire::JsonObjectReader members(*map, "map");
    members.allow_unknown();
    map_seq_ = members.read_number("seq");
    map_since_ms_ = members.read_time_ms("since_ms");
    Result<wire::SteeringMapAssembler> read = wire::SteeringMapAssembler::parse(*map);
    if (!members.finish_validation() || !read) return fields.report_invalid("map", "is malformed");
    map_ = *std::move(read);
  }
  const wire::Json* const drains =
      fields.has_member("drains") ? fields.read_array("drains", kMaxDrains) : nullptr;
  for (std::size_t i = 0; drains != nullptr && i < drains->items().size(); ++i) {
    const wire::Json& item = drains->items()[i];
    Result<wire::RegionDrain> drain = wire::parse_region_drain(item);
    wire::JsonObjectReader members(item, "drains");
    members.allow_unknown();
    const std::uint64_t seq = members.read_number("seq");
    const std::int64_t since_ms = members.read_time_ms("since_ms");
    std::string author = members.read_string("author", 1, kMaxNameBytes);
    if (!drain || !members.finish_validation())
      return fields.report_invalid("drains", "has a malformed drain");
    std::string region = drain->region;
    drains_.mutable_value().insert_or_assign(
        std::move(region), DrainRecord{*std::move(drain), seq, since_ms, std::move(author)});
  }
}

}  // namespace meridian::control

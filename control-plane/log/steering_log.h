#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "control-plane/log/entry.h"
#include "control-plane/log/shared_value.h"
#include "lib/wire/json.h"
#include "lib/wire/json_fields.h"
#include "lib/wire/logged_map.h"
#include "lib/wire/region_drain.h"

namespace meridian::control {

// A drain with the entry that says so.
struct DrainRecord {
  wire::RegionDrain drain;
  std::uint64_t seq = 0;
  std::int64_t since_ms = 0;
  std::string author;
};

// Where clients are sent, as far as the log says it: the last map of a leader, the load that it was computed
// from, and the regions that drain. Part of State: a pure fold of the entries of kind "map", "client-load"
// and "region-drain", which are written only while the fleet's document has `steering`. Older ones are
// forgotten. A value whose copies share the large parts.
class SteeringState {
 public:
  // As many regions as the document may have.
  static constexpr std::size_t kMaxDrains = 1000;
  static constexpr std::string_view kLoadKind = "client-load";
  using Drains = std::map<std::string, DrainRecord, std::less<>>;

  const wire::SteeringMapAssembler& map() const { return map_; }
  // The last entry of the map in force; 0: there is none.
  std::uint64_t map_seq() const { return map_seq_; }
  std::int64_t map_since_ms() const { return map_since_ms_; }
  // JSON, as the leader has written it (control-plane/steering/client_load.h); nullptr: none yet.
  const std::shared_ptr<const std::string>& client_load_json() const { return client_load_json_; }
  // By region.
  const Drains& drains() const { return *drains_; }

  // False: the payload is malformed, or does not follow the entries before.
  [[nodiscard]] bool apply_map(const LogEntry& entry);
  [[nodiscard]] bool apply_drain(const LogEntry& entry);
  [[nodiscard]] bool apply_load(const LogEntry& entry) {
    client_load_json_ = std::make_shared<const std::string>(entry.payload);
    return true;
  }

  // The members "map", "drains" and, if not for edges, "client_load" of an open object; what is empty is left
  // out, as older versions refuse it.
  void write(wire::JsonWriter& to, bool is_for_edges) const;
  // Reads the output of write().
  void read(wire::JsonObjectReader& fields);

 private:
  wire::SteeringMapAssembler map_;
  std::uint64_t map_seq_ = 0;
  std::int64_t map_since_ms_ = 0;
  std::shared_ptr<const std::string> client_load_json_;
  CowValue<Drains> drains_;
};

}  // namespace meridian::control

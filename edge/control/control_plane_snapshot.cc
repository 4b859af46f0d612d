#include "edge/control/control_plane_snapshot.h"

#include "lib/wire/event.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kMaxKept = 1'000'000;
// Maximum era, chosen so that adding a sequence number cannot overflow.
constexpr std::uint64_t kMaxEra = std::uint64_t{1} << 62U;

wire::JsonLimits snapshot_limits() {
  wire::JsonLimits limits;
  limits.bytes = wire::kMaxEventBytes;
  limits.values = 4'000'000;
  return limits;
}

// Appends the purges in the JSON array named "kept" to `to`. Fails unless their sequence numbers ascend, and
// are greater than `floor` and at most `seq`.
Result<void> read_kept_purges(wire::JsonObjectReader& list, std::uint64_t floor, std::uint64_t seq,
                              std::vector<ControlPlaneSnapshot::RetainedPurge>& to) {
  const wire::Json* const kept = list.read_array("kept", kMaxKept);
  std::uint64_t last = floor;
  for (std::size_t i = 0; kept != nullptr && i < kept->items().size() && list.ok(); ++i) {
    wire::JsonObjectReader row(kept->items()[i], "state.purges.kept[" + std::to_string(i) + "]");
    row.allow_unknown();
    const std::uint64_t at = row.read_number("seq", seq);
    const auto time_ms = static_cast<std::int64_t>(row.read_number_or("time_ms", 0, INT64_MAX));
    const wire::Json* const purge = row.read_object("purge");
    if (const auto finished = row.finish_validation(); !finished) return Failure(finished.error());
    if (at <= last) list.report_invalid("kept", "is not in the order of the log");
    last = at;
    to.push_back({at, time_ms, purge->to_text()});
  }
  return list.finish_validation();
}

}  // namespace

Result<ControlPlaneSnapshot> parse_snapshot(std::uint64_t seq, std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body, snapshot_limits());
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "state");
  fields.allow_unknown();
  ControlPlaneSnapshot snapshot;
  const wire::Json* const purges = fields.read_object("purges");
  if (purges == nullptr) return Failure(fields.finish_validation().error());
  wire::JsonObjectReader list(*purges, "state.purges");
  list.allow_unknown();
  snapshot.era = list.read_number_or("era", 0, kMaxEra);
  const std::uint64_t floor = list.read_number("floor", seq);
  snapshot.floor = floor;
  if (const wire::Json* const older = list.has_member("older") ? list.read_object("older") : nullptr) {
    wire::JsonObjectReader older_list(*older, "state.purges.older");
    older_list.allow_unknown();
    snapshot.floor = older_list.read_number("floor", floor);
    snapshot.summarized = floor;
    if (const auto read = read_kept_purges(older_list, snapshot.floor, floor, snapshot.kept); !read)
      return Failure(read.error());
  }
  if (const auto read = read_kept_purges(list, floor, seq, snapshot.kept); !read)
    return Failure(read.error());
  for (std::size_t i = 0; i < json->member_names().size(); ++i) {
    if (json->member_names()[i] != "purges")
      snapshot.members.emplace_back(json->member_names()[i], json->items()[i].to_text());
  }
  return snapshot;
}

}  // namespace meridian::edge

#include "lib/wire/edge_record_view.h"

#include <string_view>

namespace meridian::wire {
namespace {

constexpr std::uint64_t kMaxWeight = 1000;

std::string string_member(const Json& record, std::string_view name) {
  const Json* const value = record.find(name);
  return value == nullptr ? std::string() : value->text();
}

bool bool_member(const Json& record, std::string_view name) {
  const Json* const value = record.find(name);
  return value != nullptr && value->as_bool();
}

}  // namespace

EdgeRecordView parse_edge_record_view(const Json& record) {
  EdgeRecordView edge;
  edge.name = string_member(record, "name");
  edge.region = string_member(record, "region");
  edge.peer = string_member(record, "peer");
  edge.is_draining = bool_member(record, "draining");
  edge.is_removed = bool_member(record, "removed");
  edge.has_just_joined = bool_member(record, "join");
  if (const Json* const weight = record.find("weight"))
    edge.weight = static_cast<unsigned>(weight->number(kMaxWeight).value_or(1));
  if (const Json* const since = record.find("since_ms"))
    edge.since_ms = static_cast<std::int64_t>(since->number(INT64_MAX).value_or(0));
  const Json* const serials = record.find("serials");
  edge.has_joined = !edge.is_removed && serials != nullptr && !serials->items().empty();
  if (const Json* const addresses = record.find("addresses")) {
    for (const Json& address : addresses->items()) edge.addresses.push_back(address.text());
  }
  const Json* const labels = record.find("labels");
  for (std::size_t i = 0; labels != nullptr && i < labels->member_names().size(); ++i)
    edge.labels.emplace_back(labels->member_names()[i], labels->items()[i].text());
  return edge;
}

}  // namespace meridian::wire

#include "control-plane/log/recovery_decisions.h"

#include <algorithm>

namespace meridian::control {

bool RecoveryDecisions::covers(const LostRange& range) const {
  return std::any_of(ranges_.begin(), ranges_.end(), [&](const LostRange& each) {
    return each.is_of_secrets == range.is_of_secrets && each.era == range.era && each.seq >= range.seq;
  });
}

void RecoveryDecisions::add(const LostRange& range) {
  if (covers(range)) return;
  std::erase_if(ranges_, [&](const LostRange& each) {
    return each.is_of_secrets == range.is_of_secrets && each.era == range.era;
  });
  ranges_.push_back(range);
  if (ranges_.size() > kMaxRanges) ranges_.erase(ranges_.begin());
}

std::string RecoveryDecisions::make_payload(std::string_view decision) const {
  std::string text;
  wire::JsonWriter writer(text);
  write_snapshot_json(writer.begin_object().key("decision").string(decision));
  writer.end_object();
  return text;
}

bool RecoveryDecisions::apply(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonObjectReader fields(*json, "");
  fields.mark_member_known("decision");
  RecoveryDecisions next = *this;
  next.read_snapshot_json(fields);
  if (!fields.finish_validation()) return false;
  *this = std::move(next);
  return true;
}

void RecoveryDecisions::write_snapshot_json(wire::JsonWriter& to) const {
  if (ranges_.empty()) return;
  to.key("lost").begin_array();
  for (const LostRange& range : ranges_) {
    to.begin_object().key("secrets").boolean(range.is_of_secrets);
    to.key("era").number(range.era).key("seq").number(range.seq).end_object();
  }
  to.end_array();
}

void RecoveryDecisions::read_snapshot_json(wire::JsonObjectReader& fields) {
  const wire::Json* const all = fields.has_member("lost") ? fields.read_array("lost", kMaxRanges) : nullptr;
  if (all == nullptr) return;
  for (const wire::Json& item : all->items()) {
    wire::JsonObjectReader range(item, "lost");
    add({range.read_bool("secrets"), range.read_number("era"), range.read_number("seq")});
    if (!range.finish_validation()) return fields.report_invalid("lost", "has a malformed range");
  }
}

}  // namespace meridian::control

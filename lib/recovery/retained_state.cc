#include "lib/recovery/retained_state.h"

#include <algorithm>
#include <array>

#include "lib/base/hash.h"
#include "lib/wire/region_drain.h"

namespace meridian::recovery {
namespace {

constexpr const char* kOwnSection = "retained";

struct RecordList {
  std::string_view section, entry_kind, name_member;
  const char* prefix;

  std::string key_of(const wire::Json& record) const {
    return prefix + member_of(record, name_member).text();
  }
};
constexpr std::array<RecordList, 3> kRecordLists = {
    {{"drains", wire::kRegionDrainKind, "region", kDrainPrefix},
     {"edges", "edge", "name", kEdgePrefix},
     {"verdicts", "verdict", "region", kVerdictPrefix}}};

std::string record_at(const Records& records, const std::string& key) {
  const auto found = records.find(key);
  return found == records.end() ? std::string() : found->second;
}

std::string_view section_text(const Sections& sections, std::string_view name) {
  for (const auto& [each, text] : sections) {
    if (each == name) return text;
  }
  return {};
}

void replace_section(std::string_view name, std::string text, Sections& sections) {
  std::erase_if(sections, [name](const auto& each) { return each.first == name; });
  if (!text.empty()) sections.emplace_back(name, std::move(text));
}

std::string list_section(const RecordList& list, const Records& records) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_array();
  for (const auto& [key, record] : records) {
    if (key.starts_with(list.prefix) && !record.empty()) writer.raw_json(record);
  }
  writer.end_array();
  return text;
}

std::uint64_t hash_oldest_ca(const wire::Json& authority) {
  const std::vector<wire::Json>& trusted = member_of(authority, "trusted").items();
  return trusted.empty() ? 0 : hash_bytes(member_of(trusted.front(), "certificate").text());
}

// Applies the members that the log has changed to a held edge, so that a renewal does not end its drain. The
// newer certificate always wins.
std::string merge_edge_record(const std::string& held_text, const std::string& before_text,
                              const std::string& after_text) {
  const wire::Json held = parse_record(held_text), before = parse_record(before_text),
                   after = parse_record(after_text);
  const bool is_renewed = member_of(after, "until_ms").number() > member_of(held, "until_ms").number();
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  for (const std::string& name : after.member_names()) {
    const std::string logged = member_of(after, name).to_text();
    const bool is_newer = logged != member_of(before, name).to_text() || held.find(name) == nullptr ||
                          (is_renewed && (name == "serials" || name == "key" || name == "until_ms"));
    writer.key(name).raw_json(is_newer ? logged : member_of(held, name).to_text());
  }
  writer.end_object();
  return text;
}

// Labels that begin with "meridian." are set by the programs, and describe only the moment.
void write_operator_labels(const wire::Json& labels, wire::JsonWriter& to) {
  to.begin_object();
  for (const std::string& name : labels.member_names()) {
    if (!name.starts_with("meridian.")) to.key(name).string(member_of(labels, name).text());
  }
  to.end_object();
}

}  // namespace

std::string normalize_record(const wire::Json& record) {
  constexpr std::array<std::string_view, 7> kOfEntry = {"seq",  "since_ms", "author",  "was",
                                                        "join", "admitted", "declared"};
  const bool exists = record.find("name") != nullptr
                          ? !member_of(record, "serials").items().empty()
                          : record.find("state") != nullptr || member_of(record, "draining").as_bool();
  if (!exists) return {};
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  for (const std::string& name : record.member_names()) {
    if (name == "labels")
      write_operator_labels(member_of(record, name), writer.key(name));
    else if (std::find(kOfEntry.begin(), kOfEntry.end(), name) == kOfEntry.end())
      writer.key(name).raw_json(member_of(record, name).to_text());
  }
  writer.end_object();
  return text;
}

HistoryMark RetainedState::mark_at(std::uint64_t era, std::uint64_t seq, std::uint64_t chain) const {
  const wire::FleetConfigVersion* const newest =
      config_.rollout() != nullptr ? &config_.rollout()->config_version : config_.stable_version();
  if (newest == nullptr) return {era, seq, chain, ca_};
  return {era, seq, chain, ca_, newest->version, hash_bytes(newest->digest)};
}

std::set<std::string> RetainedState::read_sections(const Sections& sections) {
  config_ = wire::FleetConfigVersions::parse(parse_record(section_text(sections, kConfigKey)))
                .value_or(wire::FleetConfigVersions());
  ca_ = hash_oldest_ca(parse_record(section_text(sections, "authority")));
  logged_.clear();
  std::set<std::string> newer;
  for (const RecordList& list : kRecordLists) {
    const wire::Json all = parse_record(section_text(sections, list.section));
    for (const wire::Json& record : all.items()) {
      logged_[list.key_of(record)] = normalize_record(record);
      if (time_ms_ > 0 && member_of(record, "since_ms").number() > static_cast<std::uint64_t>(time_ms_))
        newer.insert(list.key_of(record));
    }
  }
  return newer;
}

Sections RetainedState::filter_snapshot(Sections logged, std::int64_t time_ms,
                                        const std::optional<HistoryMark>& lost) {
  Records before = std::move(logged_);
  if (lost) {
    before[kConfigKey] = logged_config();
    for (const auto& [key, record] : held_) before[key] = record;
  }
  const std::set<std::string> newer = read_sections(logged);
  time_ms_ = time_ms;
  // A follower without a fleet configuration, such as a former standalone edge, has nothing to keep.
  if (lost && !before[kConfigKey].empty()) {
    lost_ = *lost;
    begin_hold(before, newer);
  } else {
    for (const std::string& key : released_) held_.erase(key);
    for (const std::string& key : newer) {
      if (!key.starts_with(kEdgePrefix)) held_.erase(key);
    }
    for (const auto& [key, record] : Records(held_)) {
      if (record_at(before, key) != record_at(logged_, key)) on_logged_change(key, record_at(before, key));
    }
  }
  released_.clear();
  update_report();
  return with_held_records(std::move(logged));
}

void RetainedState::begin_hold(const Records& before, const std::set<std::string>& newer) {
  first_answer_ms_.reset();
  held_ = before;
  for (const auto& [key, logged] : logged_) {
    std::string& held = held_[key];
    if (key.starts_with(kEdgePrefix) && !held.empty() && !logged.empty())
      held = merge_edge_record(held, logged, logged);
  }
  std::erase_if(held_, [&](const auto& each) {
    return newer.contains(each.first) ||
           each.second == (each.first == kConfigKey ? logged_config() : record_at(logged_, each.first));
  });
}

void RetainedState::on_logged_change(const std::string& key, const std::string& before) {
  const std::string after = record_at(logged_, key);
  std::string& held = held_.at(key);
  if (!key.starts_with(kEdgePrefix) || before.empty() || after.empty())
    held = after;
  else if (!held.empty())
    held = merge_edge_record(held, before, after);
  if (held == after) held_.erase(key);
}

std::optional<wire::ControlStreamEvent> RetainedState::filter_delta(wire::ControlStreamEvent delta) {
  time_ms_ = std::max(time_ms_, delta.time_ms);
  if (delta.kind == "authority") ca_ = hash_oldest_ca(parse_record(delta.body));
  if (wire::FleetConfigVersions::handles_entry_kind(delta.kind)) {
    // The next snapshot includes the effect of an entry that this release cannot apply.
    static_cast<void>(config_.apply_log_entry(delta.kind, parse_record(delta.body)));
    if (held_.contains(kConfigKey)) return std::nullopt;
  }
  const auto* const list =
      std::find_if(kRecordLists.begin(), kRecordLists.end(),
                   [&](const RecordList& each) { return each.entry_kind == delta.kind; });
  if (list == kRecordLists.end()) return delta;

  const wire::Json record = parse_record(delta.body);
  const std::string key = list->key_of(record);
  const std::string before = std::exchange(logged_[key], normalize_record(record));
  if (logged_[key].empty()) logged_.erase(key);
  if (!held_.contains(key)) return delta;
  // The expiry of a drain in the backup does not end the drain that has replaced it.
  const bool is_expiry =
      key.starts_with(kDrainPrefix) && !logged_.contains(key) && record.find("until_ms") != nullptr;
  if (is_expiry && !held_.at(key).empty()) return std::nullopt;
  on_logged_change(key, record.find("join") != nullptr ? "" : before);
  update_report();
  if (held_.contains(key)) delta.body = held_.at(key);
  return delta.body.empty() ? std::nullopt : std::optional(std::move(delta));
}

Sections RetainedState::with_held_records(Sections sections) const {
  if (held_.empty()) return sections;
  if (held_.contains(kConfigKey)) replace_section(kConfigKey, held_.at(kConfigKey), sections);
  Records records = held_;
  for (const RecordList& list : kRecordLists) {
    const wire::Json all = parse_record(section_text(sections, list.section));
    for (const wire::Json& record : all.items()) records.try_emplace(list.key_of(record), record.to_text());
    replace_section(list.section, list_section(list, records), sections);
  }
  return sections;
}

void RetainedState::update_report() {
  report_ = nullptr;
  if (held_.empty()) return;
  Records records = held_;
  std::erase_if(records, [](const auto& each) { return each.first.starts_with(kVerdictPrefix); });
  report_ = std::make_shared<const HoldReport>(HoldReport{lost_, digest_of(records), std::move(records)});
}

bool RetainedState::apply_answer(const HoldAnswer& answer, const HistoryMark& at, std::int64_t now_ms) {
  if (answer.era != at.era || answer.seq > at.seq) return false;
  if (!first_answer_ms_) first_answer_ms_ = now_ms;
  const bool has_recounted = now_ms - *first_answer_ms_ >= kVerdictHoldMs;
  for (const auto& [key, record] : held_) {
    if (key.starts_with(kVerdictPrefix) ? has_recounted : answer.released.contains(key))
      released_.insert(key);
  }
  return !released_.empty();
}

Sections::value_type RetainedState::own_section() const {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("time_ms").integer(time_ms_).key("ca").number(ca_);
  if (!held_.empty()) write_records(held_, writer.key("lost").string(serialize(lost_)).key("held"));
  writer.end_object();
  return {kOwnSection, text};
}

Sections RetainedState::logged_records() const {
  Sections sections;
  for (const RecordList& list : kRecordLists)
    sections.emplace_back(list.section, list_section(list, logged_));
  return sections;
}

std::string RetainedState::logged_config() const {
  std::string text;
  wire::JsonWriter writer(text);
  if (config_.latest_version_number() > 0) config_.write_json(writer);
  return text;
}

Sections RetainedState::load(Sections stored) {
  *this = RetainedState();
  read_sections(stored);
  const wire::Json own = parse_record(section_text(stored, kOwnSection));
  time_ms_ = static_cast<std::int64_t>(member_of(own, "time_ms").number(INT64_MAX).value_or(0));
  ca_ = member_of(own, "ca").number().value_or(ca_);
  lost_ = parse_history_mark(member_of(own, "lost").text()).value_or(HistoryMark());
  held_ = read_records(member_of(own, "held")).value_or(Records());
  update_report();
  replace_section(kOwnSection, "", stored);
  return with_held_records(std::move(stored));
}

}  // namespace meridian::recovery

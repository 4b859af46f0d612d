#include "control-plane/log/join_state.h"

#include <algorithm>
#include <utility>

#include "lib/base/digest.h"
#include "lib/wire/names.h"

namespace meridian::control {
namespace {

// An expired token stays listed for this long, so that an operator can see why machines are refused.
constexpr std::int64_t kExpiredJoinTokenListedMs = 7LL * 86'400'000;

template <class Value>
const Value* find_by_join_name(const JoinState::ByName<Value>& all, std::string_view name) {
  const auto found = all.find(name);
  return found == all.end() ? nullptr : &found->second;
}

// Returns false, without copying a shared map, if there is no such name.
template <class Value>
bool erase_by_join_name(CowValue<JoinState::ByName<Value>>& all, const std::string& name) {
  return all->contains(name) && all.mutable_value().erase(name) > 0;
}

std::string join_member_text(const wire::Json& json, std::string_view name) {
  const wire::Json* const value = json.find(name);
  return value == nullptr ? std::string() : value->text();
}

Result<JoinTokenRecord> parse_join_token_record(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "join token");
  JoinTokenRecord token;
  token.name = wire::read_edge_or_region_name(fields, "name");
  const Result<wire::JoinRole> role = wire::parse_join_role(fields.read_string("role", 1, 16));
  if (!role) fields.report_invalid("role", role.error().context);
  token.role = role.value_or(wire::JoinRole::kEdge);
  token.region = fields.read_string("region", 0, wire::kMaxRegionBytes);
  token.digest = fields.read_string("digest", 64, 64);
  token.expires_ms = fields.read_time_ms("expires_ms");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return token;
}

void write_admission_record(const AdmissionRecord& admission, wire::JsonWriter& to) {
  to.key("admitted").string(admission.token).key("declared").string(admission.declared);
}

AdmissionRecord read_admission_record(const wire::Json& json) {
  return {join_member_text(json, "admitted"), join_member_text(json, "declared")};
}

}  // namespace

const JoinTokenRecord* JoinState::find_valid_token(std::string_view secret, std::int64_t wall_ms) const {
  const std::string digest = sha256_hex(secret);
  for (const auto& [name, token] : *tokens_) {
    if (equals_in_constant_time(token.digest, digest) && token.expires_ms > wall_ms) return &token;
  }
  return nullptr;
}

bool JoinState::has_valid_token_named(std::string_view name, std::int64_t wall_ms) const {
  const JoinTokenRecord* const token = find_by_join_name(*tokens_, name);
  return token != nullptr && token->expires_ms > wall_ms;
}

const AdmissionRecord* JoinState::find_admission(std::string_view edge) const {
  return find_by_join_name(*admissions_, edge);
}

const DepartedEdge* JoinState::find_departed(std::string_view edge) const {
  return find_by_join_name(*departed_, edge);
}

bool JoinState::apply(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  if (entry.kind == kTokenKind) return apply_token_made(*json, entry.time_ms);
  wire::JsonObjectReader fields(*json, "");
  const std::string name = wire::read_edge_or_region_name(fields, "name");
  if (!fields.finish_validation()) return false;
  return entry.kind == kRevokedKind ? erase_by_join_name(tokens_, name) : erase_by_join_name(departed_, name);
}

bool JoinState::apply_token_made(const wire::Json& payload, std::int64_t time_ms) {
  const Result<JoinTokenRecord> token = parse_join_token_record(payload);
  if (!token || has_valid_token_named(token->name, time_ms)) return false;
  ByName<JoinTokenRecord> kept = *tokens_;
  const std::int64_t oldest_ms = kept.size() < kMaxTokens ? time_ms - kExpiredJoinTokenListedMs : time_ms;
  std::erase_if(kept, [oldest_ms](const auto& each) { return each.second.expires_ms <= oldest_ms; });
  kept.insert_or_assign(token->name, *token);
  if (kept.size() > kMaxTokens) return false;
  tokens_ = CowValue(std::move(kept));
  return true;
}

void JoinState::on_membership_changed(const LogEntry& entry, const wire::Json& payload,
                                      std::optional<EdgeRecord> departing) {
  if (const wire::Json* const added = entry.kind == "edge-added" ? payload.find("edge") : nullptr)
    erase_by_join_name(departed_, join_member_text(*added, "name"));
  if (entry.kind != "edge") return;
  const std::string name = join_member_text(payload, "name");
  if (payload.find("admitted") != nullptr) {
    admissions_.mutable_value().insert_or_assign(name, read_admission_record(payload));
    erase_by_join_name(departed_, name);
    return;
  }
  const AdmissionRecord* const admission = find_admission(name);
  if (admission == nullptr) return;
  if (departing) record_departure({*std::move(departing), *admission}, entry.time_ms);
  // An edge that joins again with a one-time token is from then on like any declared edge.
  if (payload.find("removed") != nullptr || payload.find("join") != nullptr)
    erase_by_join_name(admissions_, name);
  else if (payload.find("declared") != nullptr)
    admissions_.mutable_value().at(name).declared = join_member_text(payload, "declared");
}

void JoinState::record_departure(DepartedEdge departed, std::int64_t time_ms) {
  ByName<DepartedEdge>& all = departed_.mutable_value();
  std::erase_if(all, [time_ms](const auto& each) { return each.second.edge.until_ms <= time_ms; });
  if (all.size() >= kMaxEdges) {
    all.erase(std::min_element(all.begin(), all.end(), [](const auto& a, const auto& b) {
      return a.second.edge.until_ms < b.second.edge.until_ms;
    }));
  }
  departed.edge.token.reset();
  departed.edge.seq = 0;
  std::string name = departed.edge.name;
  all.insert_or_assign(std::move(name), std::move(departed));
}

void JoinState::write_snapshot_json(wire::JsonWriter& to) const {
  if (tokens_->empty() && admissions_->empty() && departed_->empty()) return;
  to.key("joins").begin_object().key("tokens").begin_array();
  for (const auto& [name, token] : *tokens_) to.raw_json(serialize(token));
  to.end_array().key("admissions").begin_array();
  for (const auto& [name, admission] : *admissions_) {
    write_admission_record(admission, to.begin_object().key("name").string(name));
    to.end_object();
  }
  to.end_array().key("departed").begin_array();
  for (const auto& [name, departed] : *departed_) {
    write_public_json_fields(departed.edge, to.begin_object());
    write_admission_record(departed.admission, to);
    to.end_object();
  }
  to.end_array().end_object();
}

void JoinState::read_snapshot_json(wire::JsonObjectReader& fields) {
  const wire::Json* const joins = fields.has_member("joins") ? fields.read_object("joins") : nullptr;
  if (joins == nullptr) return;
  wire::JsonObjectReader lists(*joins, "joins");
  const wire::Json* const tokens = lists.read_array("tokens", kMaxTokens);
  const wire::Json* const admissions = lists.read_array("admissions", kMaxEdges);
  const wire::Json* const departed = lists.read_array("departed", kMaxEdges);
  if (const auto finished = lists.finish_validation(); !finished)
    return fields.report_invalid("joins", finished.error().context);
  for (const wire::Json& item : tokens->items()) {
    const Result<JoinTokenRecord> token = parse_join_token_record(item);
    if (!token) return fields.report_invalid("joins", token.error().context);
    tokens_.mutable_value().emplace(token->name, *token);
  }
  for (const wire::Json& item : admissions->items())
    admissions_.mutable_value().emplace(join_member_text(item, "name"), read_admission_record(item));
  for (const wire::Json& item : departed->items()) {
    const Result<EdgeRecord> edge = parse_edge_record(item, {"admitted", "declared"});
    if (!edge) return fields.report_invalid("joins", edge.error().context);
    departed_.mutable_value().emplace(edge->name, DepartedEdge{*edge, read_admission_record(item)});
  }
}

std::string serialize(const JoinTokenRecord& token) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("name").string(token.name).key("role").string(name_of(token.role));
  writer.key("region").string(token.region).key("digest").string(token.digest);
  writer.key("expires_ms").integer(token.expires_ms).end_object();
  return text;
}

std::string make_join_name_payload(std::string_view name) {
  std::string text;
  wire::JsonWriter(text).begin_object().key("name").string(name).end_object();
  return text;
}

std::string make_edge_admitted_payload(const EdgeRecord& edge, const AdmissionRecord& admission) {
  std::string text;
  wire::JsonWriter writer(text);
  write_public_json_fields(edge, writer.begin_object());
  write_admission_record(admission, writer.key("was").number(edge.seq).key("join").boolean(true));
  writer.end_object();
  return text;
}

std::string make_edge_declared_payload(const EdgeRecord& edge, std::string_view declared) {
  std::string text;
  wire::JsonWriter writer(text);
  write_public_json_fields(edge, writer.begin_object());
  writer.key("was").number(edge.seq).key("declared").string(declared).end_object();
  return text;
}

std::string make_edge_left_payload(const EdgeRecord& edge) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("name").string(edge.name).key("was").number(edge.seq);
  writer.key("removed").boolean(true).key("left").boolean(true).end_object();
  return text;
}

}  // namespace meridian::control

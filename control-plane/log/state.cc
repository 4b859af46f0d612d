#include "control-plane/log/state.h"

#include <algorithm>
#include <array>

#include "lib/base/hash.h"
#include "lib/wire/event.h"
#include "lib/wire/json_fields.h"
#include "lib/wire/purge.h"

namespace meridian::control {

namespace {

// In microseconds, so that numbers of one era end before the next one's begin.
std::uint64_t began_at(const Entry& entry) { return static_cast<std::uint64_t>(entry.time_ms) * 1000; }

}  // namespace

// All kinds of entries.
struct State::Kind {
  std::string_view name;
  bool is_for_edges;
  bool (State::*apply)(const Entry&);
};

const State::Kind* State::kind_of(std::string_view name) {
  static constexpr auto kKinds = std::to_array<Kind>({
      {"purge", true, &State::apply_purge},
      {"token", false, &State::apply_token},
      {"token-revoked", false, &State::apply_token_revoked},
      {"leader", false, &State::apply_leader},
      {"era", true, &State::apply_era},
      {"config", true, &State::apply_config},
      {"config-part", true, &State::apply_config},
      {"rollout", true, &State::apply_config},
      {"edge", true, &State::apply_member},
      {"edge-added", false, &State::apply_member},
      {"edge-token", false, &State::apply_member},
      {"authority-key", false, &State::apply_member},
      {"authority", true, &State::apply_member},
      {"dead-letter", false, &State::apply_member},
      {"verdict", true, &State::apply_verdict},
      {wire::LoggedMap::kKind, true, &State::apply_map},
      {wire::kRegionDrainKind, true, &State::apply_drain},
      {SteeringLog::kLoadKind, false, &State::apply_load},
      {CertificateLog::kAccountKind, false, &State::apply_certificate},
      {CertificateLog::kWantedKind, false, &State::apply_certificate},
      {CertificateLog::kRecordKind, false, &State::apply_certificate},
      {CertificateLog::kRemovedKind, false, &State::apply_certificate},
  });
  const auto* const found =
      std::find_if(kKinds.begin(), kKinds.end(), [&](const Kind& kind) { return kind.name == name; });
  return found == kKinds.end() ? nullptr : found;
}

std::string_view name_of(NotApplied reason) {
  constexpr std::array<std::string_view, 5> kNames = {"duplicate", "gap", "old-epoch", "unknown-kind",
                                                      "broken"};
  return kNames[static_cast<std::size_t>(reason)];
}

State::State()
    : tokens_(std::make_shared<const Tokens>()), config_(std::make_shared<const ConfigHistory>()) {}

bool State::is_for_edges(std::string_view kind) {
  const Kind* const known = kind_of(kind);
  return known != nullptr && known->is_for_edges;
}

std::uint64_t State::digest_of(std::string_view kind, std::string_view payload) {
  return wire::next_chain(0, 0, 0, kind, payload);
}

const Token* State::token(std::string_view id) const {
  const auto found = tokens_->find(id);
  return found == tokens_->end() ? nullptr : &found->second;
}

std::size_t State::admins() const {
  return static_cast<std::size_t>(std::count_if(
      tokens_->begin(), tokens_->end(), [](const auto& token) { return token.second.role == Role::kAdmin; }));
}

bool State::is_last_admin(std::string_view id) const {
  const Token* const found = token(id);
  return found != nullptr && found->role == Role::kAdmin && admins() == 1;
}

bool State::has_token_named(std::string_view name) const {
  return std::any_of(tokens_->begin(), tokens_->end(),
                     [&](const auto& token) { return token.second.name == name; });
}

bool State::has_room_for(const Token& token) const {
  return tokens_->size() < kMostTokens && token_bytes_ + serialize(token).size() <= kMostTokenBytes;
}

std::optional<NotApplied> State::apply(const Entry& entry) {
  if (entry.seq <= seq_) return NotApplied::kDuplicate;
  if (entry.prev != seq_) return NotApplied::kGap;
  if (entry.epoch < epoch_) return NotApplied::kOldEpoch;
  const Kind* const kind = kind_of(entry.kind);
  if (kind == nullptr) return NotApplied::kUnknownKind;
  if (!(this->*kind->apply)(entry)) return NotApplied::kBroken;
  if (seq_ == 0) era_ = began_at(entry);
  seq_ = entry.seq;
  epoch_ = entry.epoch;
  if (!entry.key.empty()) keys_.add(entry.key, {entry.seq, digest_of(entry.kind, entry.payload)});
  if (kind->is_for_edges) {
    edge_seq_ = entry.seq;
    chain_ = wire::next_chain(chain_, entry.seq, entry.time_ms, entry.kind, entry.payload);
  }
  return std::nullopt;
}

bool State::apply_purge(const Entry& entry) {
  const Result<wire::Purge> purge = wire::parse_purge(entry.payload);
  if (!purge) return false;
  retention_.append(purges_, {entry.seq, entry.time_ms, entry.payload, wire::sites_of(*purge)});
  return true;
}

const wire::RetainedPurge* State::find_purge(std::uint64_t seq) const {
  std::size_t low = 0;
  for (std::size_t high = purges_.size(); low < high;) {
    const std::size_t middle = low + (high - low) / 2;
    if (purges_[middle]->seq < seq) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low < purges_.size() && purges_[low]->seq == seq ? purges_[low].get() : nullptr;
}

bool State::apply_token(const Entry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  Result<Token> token = json ? parse_token(*json) : Failure(json.error());
  if (!token || this->token(token->id) != nullptr) return false;
  // Checked here and not only in the API, which does not see the commands that wait for the store.
  if (has_token_named(token->name) || !has_room_for(*token)) return false;
  token->seq = entry.seq;
  token_bytes_ += serialize(*token).size();
  auto tokens = std::make_shared<Tokens>(*tokens_);
  tokens->emplace(token->id, *token);
  tokens_ = std::move(tokens);
  return true;
}

bool State::apply_token_revoked(const Entry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonFields fields(*json, "");
  const std::string id = fields.text("id", 1, kMostNameBytes);
  if (!fields.finish() || is_last_admin(id)) return false;
  if (const Token* const revoked = token(id)) token_bytes_ -= serialize(*revoked).size();
  auto tokens = std::make_shared<Tokens>(*tokens_);
  tokens->erase(id);
  tokens_ = std::move(tokens);
  return true;
}

bool State::apply_member(const Entry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  return json && members_.apply(entry.kind, *json, entry.seq, entry.time_ms);
}

bool State::apply_leader(const Entry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonFields fields(*json, "");
  const std::string node = fields.text("node", 1, kMostNameBytes);
  if (!fields.finish()) return false;
  leader_ = node;
  return true;
}

std::string State::era_after(std::uint64_t was, std::uint64_t seen, std::uint64_t seq) {
  std::string payload;
  wire::JsonWriter writer(payload);
  writer.begin_object().key("was").number(was).key("seen").number(seen).key("seq").number(seq).end_object();
  return payload;
}

bool State::apply_era(const Entry& entry) {
  // More than what has been lost can have counted, should the clock say less than when the last one began.
  constexpr std::uint64_t kLeastStep = 1'000'000'000;
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonFields fields(*json, "");
  const std::uint64_t was = fields.number("was");
  const std::uint64_t seen = fields.number("seen");
  (void)fields.number("seq");
  if (!fields.finish() || was != era_) return false;
  era_ = std::max(began_at(entry), std::max(was, seen) + entry.seq + kLeastStep);
  return true;
}

bool State::apply_config(const Entry& entry) {
  auto config = std::make_shared<ConfigHistory>(*config_);
  if (!config->apply(entry)) return false;
  config_ = std::move(config);
  return true;
}

}  // namespace meridian::control

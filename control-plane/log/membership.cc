#include "control-plane/log/membership.h"

#include <algorithm>

#include "lib/wire/report.h"

namespace meridian::control {
namespace {

JoinToken read_token(wire::JsonObjectReader& fields) {
  JoinToken token;
  token.digest = fields.text("digest", 64, 64);
  token.expires_ms = fields.time_ms("expires_ms");
  token.used_key = fields.text_or("used_key", "", 64);
  return token;
}

CaRecord read_authority(wire::JsonObjectReader& fields) {
  CaRecord authority;
  authority.number = fields.number("number");
  authority.certificate = fields.text("certificate", 1, Membership::kMaxCertificateBytes);
  authority.cross_signed_certificate = fields.text("cross", 0, Membership::kMaxCertificateBytes);
  return authority;
}

std::int64_t last_until_ms(const Membership::Edges& edges) {
  std::int64_t last_ms = 0;
  for (const auto& [name, edge] : edges) last_ms = std::max(last_ms, edge.until_ms);
  return last_ms;
}

}  // namespace

Membership::Membership() : cas_(std::make_shared<const std::vector<CaRecord>>()) {}

const EdgeRecord* Membership::edge(std::string_view name) const {
  const auto found = edges_->find(name);
  return found == edges_->end() ? nullptr : &found->second;
}

const CaRecord* Membership::signing_ca() const {
  const auto found = std::find_if(cas_->begin(), cas_->end(),
                                  [&](const CaRecord& each) { return each.number == signing_ca_number_; });
  return found == cas_->end() ? nullptr : &*found;
}

const CaRecord* Membership::unannounced_ca() const {
  if (cas_->empty() || cas_->back().number <= signing_ca_number_) return nullptr;
  return &cas_->back();
}

std::string Membership::trusted_ca_pem() const {
  std::string pem;
  for (const CaRecord& each : *cas_) {
    if (each.number <= signing_ca_number_) pem += each.certificate;
  }
  return pem;
}

bool Membership::apply(std::string_view kind, const wire::Json& payload, std::uint64_t seq,
                       std::int64_t time_ms) {
  if (kind == "edge") return apply_edge(payload, seq, time_ms);
  if (kind == "edge-added") return apply_edge_added(payload, seq);
  if (kind == "edge-token") return apply_token(payload, seq);
  if (kind == "authority-key") return apply_ca_key(payload);
  if (kind == "authority") return apply_ca_announcement(payload, seq);
  return kind == "dead-letter" && apply_dead_letter(payload, seq, time_ms);
}

void Membership::store_edge(EdgeRecord edge) {
  std::string name = edge.name;
  edges_.mutable_value().insert_or_assign(std::move(name), std::move(edge));
}

bool Membership::apply_edge_added(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const wire::Json* const record = fields.object("edge");
  const wire::Json* const token = fields.object("token");
  if (!fields.finish()) return false;
  Result<EdgeRecord> edge = parse_edge_record(*record);
  wire::JsonObjectReader token_fields(*token, "token");
  const JoinToken read = read_token(token_fields);
  const bool is_new = edge && edge->serials.empty() && token_fields.finish() && edges_->size() < kMaxEdges &&
                      !edges_->contains(edge->name);
  if (!is_new) return false;
  edge->token = read;
  edge->seq = seq;
  store_edge(*std::move(edge));
  return true;
}

bool Membership::apply_token(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const std::string name = fields.text("name", 1, wire::kMaxEdgeNameBytes);
  const std::uint64_t was = fields.number("was");
  const JoinToken token = read_token(fields);
  const EdgeRecord* const known = edge(name);
  if (!fields.finish() || known == nullptr || known->seq != was) return false;
  EdgeRecord changed = *known;
  changed.token = token;
  changed.seq = seq;
  store_edge(std::move(changed));
  return true;
}

bool Membership::apply_edge(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms) {
  const wire::Json* const name = payload.find("name");
  const wire::Json* const was = payload.find("was");
  const EdgeRecord* const known = name == nullptr ? nullptr : edge(name->text());
  if (known == nullptr || was == nullptr || was->number() != known->seq) return false;
  if (payload.find("removed") != nullptr) {
    wire::JsonObjectReader fields(payload, "");
    fields.skip("name"), fields.skip("was");
    if (!fields.boolean("removed") || !fields.finish()) return false;
    edges_.mutable_value().erase(name->text());
    if (since_ms_->contains(name->text())) since_ms_.mutable_value().erase(name->text());
    return true;
  }
  Result<EdgeRecord> changed = parse_edge_record(payload, {"was", "join", "revoked"});
  if (!changed) return false;
  if (payload.find("revoked") == nullptr) changed->token = known->token;
  if (payload.find("join") != nullptr && changed->token) changed->token->used_key = changed->key;
  changed->seq = seq;
  const bool is_new = changed->can_own_cache_keys() && payload.find("join") != nullptr;
  if (is_new || changed->can_own_cache_keys() != known->can_own_cache_keys())
    since_ms_.mutable_value()[changed->name] = time_ms;
  store_edge(*std::move(changed));
  return true;
}

bool Membership::apply_ca_key(const wire::Json& payload) {
  wire::JsonObjectReader fields(payload, "");
  CaRecord authority = read_authority(fields);
  authority.encrypted_key = fields.text("sealed", 1, kMaxCertificateBytes);
  const std::uint64_t last = cas_->empty() ? 0 : cas_->back().number;
  const bool follows = fields.finish() && authority.number == last + 1 && unannounced_ca() == nullptr &&
                       cas_->size() < kMaxAuthorities;
  if (!follows) return false;
  auto authorities = std::make_shared<std::vector<CaRecord>>(*cas_);
  authorities->push_back(std::move(authority));
  cas_ = std::move(authorities);
  return true;
}

bool Membership::apply_ca_announcement(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const std::uint64_t was = fields.number("was");
  const std::uint64_t signs = fields.number("signs");
  const wire::Json* const trusted = fields.array("trusted", kMaxAuthorities);
  if (!fields.finish() || was != ca_list_version_) return false;
  // Only known CAs can be announced. CAs missing from the list are dropped together with their keys.
  auto kept = std::make_shared<std::vector<CaRecord>>();
  for (const wire::Json& item : trusted->items()) {
    wire::JsonObjectReader each(item, "");
    const CaRecord said = read_authority(each);
    const auto known = std::find_if(cas_->begin(), cas_->end(), [&](const CaRecord& one) {
      return one.number == said.number && one.certificate == said.certificate &&
             one.cross_signed_certificate == said.cross_signed_certificate;
    });
    if (!each.finish() || known == cas_->end() || known->number > signs) return false;
    if (!kept->empty() && kept->back().number >= known->number) return false;
    kept->push_back(*known);
    // This CA stops signing now. Record the expiry of its last certificate, so that later changes to the
    // certificate lifetime do not affect it.
    if (known->number == signing_ca_number_ && signs > signing_ca_number_)
      kept->back().until_ms = last_until_ms(*edges_);
  }
  if (kept->empty() || kept->back().number != signs) return false;
  // Keep a newer CA that has not been announced yet.
  if (!cas_->empty() && cas_->back().number > signs) kept->push_back(cas_->back());
  cas_ = std::move(kept);
  signing_ca_number_ = signs;
  ca_list_version_ = seq;
  return true;
}

bool Membership::apply_dead_letter(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms) {
  wire::JsonObjectReader fields(payload, "");
  DeadLetterPurge letter;
  letter.entry = seq;
  letter.time_ms = time_ms;
  letter.edge = fields.text("edge", 1, wire::kMaxEdgeNameBytes);
  letter.purge = fields.number("purge");
  letter.to = fields.text("to", 1, wire::kMaxReasonBytes);
  letter.why = fields.text("why", 0, wire::kMaxReasonBytes);
  if (!fields.finish()) return false;
  store_dead_letter(std::move(letter));
  return true;
}

void Membership::store_dead_letter(DeadLetterPurge letter) {
  dead_letters_.push_back(std::make_shared<const DeadLetterPurge>(std::move(letter)));
  while (dead_letters_.size() > kMaxDeadLetters) dead_letters_.pop_front();
}

}  // namespace meridian::control

#include "control-plane/log/membership.h"

#include <algorithm>

#include "lib/wire/report.h"

namespace meridian::control {
namespace {

JoinToken read_token(wire::JsonObjectReader& fields) {
  JoinToken token;
  token.digest = fields.read_string("digest", 64, 64);
  token.expires_ms = fields.read_time_ms("expires_ms");
  token.used_key = fields.read_string_or("used_key", "", 64);
  return token;
}

CaRecord read_ca_record(wire::JsonObjectReader& fields) {
  CaRecord ca;
  ca.number = fields.read_number("number");
  ca.certificate = fields.read_string("certificate", 1, Membership::kMaxCertificateBytes);
  ca.cross_signed_certificate = fields.read_string("cross", 0, Membership::kMaxCertificateBytes);
  return ca;
}

std::int64_t last_until_ms(const Membership::Edges& edges) {
  std::int64_t last_ms = 0;
  for (const auto& [name, edge] : edges) last_ms = std::max(last_ms, edge.until_ms);
  return last_ms;
}

}  // namespace

Membership::Membership() : ca_records_(std::make_shared<const std::vector<CaRecord>>()) {}

const EdgeRecord* Membership::find_edge(std::string_view name) const {
  const auto found = edges_->find(name);
  return found == edges_->end() ? nullptr : &found->second;
}

const CaRecord* Membership::signing_ca() const {
  const auto found = std::find_if(ca_records_->begin(), ca_records_->end(),
                                  [&](const CaRecord& each) { return each.number == signing_ca_number_; });
  return found == ca_records_->end() ? nullptr : &*found;
}

const CaRecord* Membership::unannounced_ca() const {
  if (ca_records_->empty() || ca_records_->back().number <= signing_ca_number_) return nullptr;
  return &ca_records_->back();
}

std::string Membership::trusted_ca_pem() const {
  std::string pem;
  for (const CaRecord& each : *ca_records_) {
    if (each.number <= signing_ca_number_) pem += each.certificate;
  }
  return pem;
}

bool Membership::apply_log_entry(std::string_view kind, const wire::Json& payload, std::uint64_t seq,
                                 std::int64_t time_ms) {
  if (kind == "edge") return apply_edge_change_entry(payload, seq, time_ms);
  if (kind == "edge-added") return apply_edge_added(payload, seq);
  if (kind == "edge-token") return apply_join_token_entry(payload, seq);
  if (kind == "authority-key") return apply_ca_created_entry(payload);
  if (kind == "authority") return apply_ca_announcement(payload, seq);
  return kind == "dead-letter" && apply_dead_letter_purge(payload, seq, time_ms);
}

void Membership::store_edge(EdgeRecord edge) {
  std::string name = edge.name;
  edges_.mutable_value().insert_or_assign(std::move(name), std::move(edge));
}

bool Membership::apply_edge_added(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const wire::Json* const record = fields.read_object("edge");
  const wire::Json* const token = fields.read_object("token");
  if (!fields.finish_validation()) return false;
  Result<EdgeRecord> edge = parse_edge_record(*record);
  wire::JsonObjectReader token_fields(*token, "token");
  const JoinToken read = read_token(token_fields);
  const bool is_new = edge && edge->serials.empty() && token_fields.finish_validation() &&
                      edges_->size() < kMaxEdges && !edges_->contains(edge->name);
  if (!is_new) return false;
  edge->token = read;
  edge->seq = seq;
  store_edge(*std::move(edge));
  return true;
}

bool Membership::apply_join_token_entry(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const std::string name = fields.read_string("name", 1, wire::kMaxEdgeNameBytes);
  const std::uint64_t was = fields.read_number("was");
  const JoinToken token = read_token(fields);
  const EdgeRecord* const known = find_edge(name);
  if (!fields.finish_validation() || known == nullptr || known->seq != was) return false;
  EdgeRecord changed = *known;
  changed.token = token;
  changed.seq = seq;
  store_edge(std::move(changed));
  return true;
}

bool Membership::apply_edge_change_entry(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms) {
  const wire::Json* const name = payload.find("name");
  const wire::Json* const was = payload.find("was");
  const EdgeRecord* known = name == nullptr ? nullptr : find_edge(name->text());
  static const EdgeRecord kUndeclared;
  if (known == nullptr && payload.find("admitted") != nullptr && edges_->size() < kMaxEdges)
    known = &kUndeclared;
  if (known == nullptr || was == nullptr || was->number() != known->seq) return false;
  if (payload.find("removed") != nullptr) {
    wire::JsonObjectReader fields(payload, "");
    fields.mark_member_known("name"), fields.mark_member_known("was"), fields.mark_member_known("left");
    if (!fields.read_bool("removed") || !fields.finish_validation()) return false;
    edges_.mutable_value().erase(name->text());
    if (since_ms_->contains(name->text())) since_ms_.mutable_value().erase(name->text());
    return true;
  }
  Result<EdgeRecord> changed = parse_edge_record(payload, {"was", "join", "revoked", "admitted", "declared"});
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

bool Membership::apply_ca_created_entry(const wire::Json& payload) {
  wire::JsonObjectReader fields(payload, "");
  CaRecord ca = read_ca_record(fields);
  ca.encrypted_key = fields.read_string("sealed", 1, kMaxCertificateBytes);
  const std::uint64_t last = ca_records_->empty() ? 0 : ca_records_->back().number;
  const bool follows = fields.finish_validation() && ca.number == last + 1 && unannounced_ca() == nullptr &&
                       ca_records_->size() < kMaxCas;
  if (!follows) return false;
  auto updated_cas = std::make_shared<std::vector<CaRecord>>(*ca_records_);
  updated_cas->push_back(std::move(ca));
  ca_records_ = std::move(updated_cas);
  return true;
}

bool Membership::apply_ca_announcement(const wire::Json& payload, std::uint64_t seq) {
  wire::JsonObjectReader fields(payload, "");
  const std::uint64_t was = fields.read_number("was");
  const std::uint64_t signs = fields.read_number("signs");
  const wire::Json* const trusted = fields.read_array("trusted", kMaxCas);
  if (!fields.finish_validation() || was != ca_list_version_) return false;
  // Keep only the CAs that the entry lists in "trusted"; drop the others with their private keys. Reject the
  // entry if it lists an unknown CA.
  auto kept = std::make_shared<std::vector<CaRecord>>();
  for (const wire::Json& item : trusted->items()) {
    wire::JsonObjectReader each(item, "");
    const CaRecord said = read_ca_record(each);
    const auto known = std::find_if(ca_records_->begin(), ca_records_->end(), [&](const CaRecord& one) {
      return one.number == said.number && one.certificate == said.certificate &&
             one.cross_signed_certificate == said.cross_signed_certificate;
    });
    if (!each.finish_validation() || known == ca_records_->end() || known->number > signs) return false;
    if (!kept->empty() && kept->back().number >= known->number) return false;
    kept->push_back(*known);
    // A newer CA takes over signing from this one. Record the latest expiry time of any edge certificate.
    // This CA stays trusted until then, even if the configured certificate lifetime changes.
    if (known->number == signing_ca_number_ && signs > signing_ca_number_)
      kept->back().until_ms = last_until_ms(*edges_);
  }
  if (kept->empty() || kept->back().number != signs) return false;
  // Keep a newer CA that has not been announced yet.
  if (!ca_records_->empty() && ca_records_->back().number > signs) kept->push_back(ca_records_->back());
  ca_records_ = std::move(kept);
  signing_ca_number_ = signs;
  ca_list_version_ = seq;
  return true;
}

bool Membership::apply_dead_letter_purge(const wire::Json& payload, std::uint64_t seq, std::int64_t time_ms) {
  wire::JsonObjectReader fields(payload, "");
  UnparsablePurgeReport letter;
  letter.entry = seq;
  letter.time_ms = time_ms;
  letter.edge = fields.read_string("edge", 1, wire::kMaxEdgeNameBytes);
  letter.purge = fields.read_number("purge");
  letter.to = fields.read_string("to", 1, wire::kMaxReasonBytes);
  letter.why = fields.read_string("why", 0, wire::kMaxReasonBytes);
  if (!fields.finish_validation()) return false;
  store_dead_letter_purge(std::move(letter));
  return true;
}

void Membership::store_dead_letter_purge(UnparsablePurgeReport letter) {
  dead_letter_purges_.push_back(std::make_shared<const UnparsablePurgeReport>(std::move(letter)));
  while (dead_letter_purges_.size() > kMaxDeadLetters) dead_letter_purges_.pop_front();
}

}  // namespace meridian::control

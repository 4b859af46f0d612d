#include "control-plane/log/secret_state.h"

#include <utility>

#include "lib/wire/secret.h"

namespace meridian::control {
namespace {

void write_sealed_secret(const SealedSecret& secret, wire::JsonWriter& to) {
  to.key("name").string(secret.name).key("sealed").string(secret.sealed);
  to.key("one_line").boolean(secret.is_one_line);
}

SealedSecret read_sealed_secret(wire::JsonObjectReader& fields) {
  SealedSecret secret;
  secret.name = fields.read_string("name", 1, wire::kMaxSecretNameBytes);
  if (!wire::is_secret_name(secret.name)) fields.report_invalid("name", "is not the name of a secret");
  secret.sealed = fields.read_string("sealed", 1, kMaxEntryBytes);
  secret.is_one_line = fields.read_bool("one_line");
  return secret;
}

}  // namespace

const SealedSecret* SecretState::find(const std::string& name) const {
  const ByName::Item* const item = by_name_.find(name);
  return item == nullptr ? nullptr : item->second.get();
}

std::size_t SecretState::sealed_bytes_of(const std::string& name) const {
  const SealedSecret* const secret = find(name);
  return secret == nullptr ? 0 : secret->sealed.size();
}

bool SecretState::has_room_for(const SealedSecret& secret) const {
  return (by_name_.size() < wire::kMaxSecrets || by_name_.contains(secret.name)) &&
         sealed_bytes_ - sealed_bytes_of(secret.name) + secret.sealed.size() <= kMaxSealedBytes;
}

void SecretState::put(SealedSecret secret) {
  const auto shared = std::make_shared<const SealedSecret>(std::move(secret));
  sealed_bytes_ = sealed_bytes_ - sealed_bytes_of(shared->name) + shared->sealed.size();
  by_name_.put(shared->name, shared);
}

std::string SecretState::make_set_payload(const SealedSecret& secret) {
  std::string payload;
  wire::JsonWriter writer(payload);
  write_sealed_secret(secret, writer.begin_object());
  writer.end_object();
  return payload;
}

std::string SecretState::make_removal_payload(std::string_view name, std::uint64_t config_version) {
  std::string payload;
  wire::JsonWriter writer(payload);
  writer.begin_object().key("name").string(name).key("config_version").number(config_version).end_object();
  return payload;
}

bool SecretState::apply_set_entry(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonObjectReader fields(*json, "");
  SealedSecret secret = read_sealed_secret(fields);
  if (!fields.finish_validation() || !has_room_for(secret)) return false;
  secret.seq = entry.seq;
  secret.time_ms = entry.time_ms;
  secret.author = entry.author;
  put(std::move(secret));
  last_change_seq_ = entry.seq;
  return true;
}

bool SecretState::apply_removal_entry(const LogEntry& entry, std::uint64_t config_version) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  wire::JsonObjectReader fields(*json, "");
  const std::string name = fields.read_string("name", 1, wire::kMaxSecretNameBytes);
  const std::uint64_t checked_version = fields.read_number("config_version");
  if (!fields.finish_validation() || checked_version != config_version || !by_name_.contains(name))
    return false;
  sealed_bytes_ -= sealed_bytes_of(name);
  by_name_.erase(name);
  last_change_seq_ = last_removal_seq_ = entry.seq;
  return true;
}

void SecretState::write_snapshot_json(wire::JsonWriter& to) const {
  if (last_change_seq_ == 0) return;
  to.key("secrets_changed").number(last_change_seq_).key("secrets_removed").number(last_removal_seq_);
  to.key("secrets").begin_array();
  by_name_.for_each([&to](const std::string&, const std::shared_ptr<const SealedSecret>& secret) {
    write_sealed_secret(*secret, to.begin_object());
    to.key("seq").number(secret->seq).key("time_ms").integer(secret->time_ms);
    to.key("author").string(secret->author).end_object();
  });
  to.end_array();
}

void SecretState::read_snapshot_json(wire::JsonObjectReader& fields) {
  if (!fields.has_member("secrets")) return;
  last_change_seq_ = fields.read_number("secrets_changed");
  last_removal_seq_ = fields.read_number("secrets_removed");
  const wire::Json* const all = fields.read_array("secrets", wire::kMaxSecrets);
  if (all == nullptr) return;
  for (const wire::Json& item : all->items()) {
    wire::JsonObjectReader inner(item, "");
    SealedSecret secret = read_sealed_secret(inner);
    secret.seq = inner.read_number("seq");
    secret.time_ms = inner.read_time_ms("time_ms");
    secret.author = inner.read_string("author", 0, kMaxNameBytes);
    if (const auto finished = inner.finish_validation(); !finished)
      return fields.report_invalid("secrets", finished.error().context);
    put(std::move(secret));
  }
}

}  // namespace meridian::control

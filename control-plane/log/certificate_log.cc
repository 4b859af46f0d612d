#include "control-plane/log/certificate_log.h"

#include <utility>

namespace meridian::control {

Result<CertificateLog::Wish> CertificateLog::parse_wish(const wire::Json& json) {
  wire::JsonFields fields(json, "");
  Wish wish;
  wish.is_on_demand = fields.flag("on_demand");
  wish.prefers_tls = fields.flag("prefers_tls");
  if (const wire::Json* const hosts = fields.array("hosts", kMostWished)) {
    for (const wire::Json& host : hosts->items()) {
      if (!wire::can_be_certified(host.text()) || (wish.is_on_demand && host.text().starts_with('*')))
        fields.wrong("hosts", "has a name that cannot have a certificate");
      wish.hosts.push_back(host.text());
    }
  }
  if (const auto finished = fields.finish(); !finished) return Failure(finished.error());
  return wish;
}

std::string CertificateLog::wanted_payload(const Wish& wish) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("hosts").begin_array();
  for (const std::string& host : wish.hosts) writer.string(host);
  writer.end_array().key("on_demand").flag(wish.is_on_demand);
  writer.key("prefers_tls").flag(wish.prefers_tls).end_object();
  return text;
}

std::string CertificateLog::account_payload(std::string_view thumbprint, std::string_view sealed_key) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("thumbprint").string(thumbprint).key("sealed").string(sealed_key).end_object();
  return text;
}

std::string CertificateLog::removed_payload(std::string_view name) {
  std::string text;
  wire::JsonWriter(text).begin_object().key("name").string(name).end_object();
  return text;
}

const CertificateLog::Kept* CertificateLog::after(std::uint64_t revision) const {
  const auto* const found = by_revision_.after(revision);
  return found == nullptr ? nullptr : found->second.get();
}

bool CertificateLog::apply(const Entry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  if (entry.kind == kAccountKind) return take_account(*json);
  if (entry.kind == kWantedKind) return take_wish(*json, entry.time_ms);
  if (entry.kind == kRemovedKind) {
    wire::JsonFields fields(*json, "");
    const std::string name = fields.text("name", 1, wire::kMostAcmeTextBytes);
    if (!fields.finish() || !all().contains(name)) return false;
    drop(name);
    return true;
  }
  Result<wire::ManagedCertificate> record = wire::parse_managed_certificate(*json, false);
  if (!record || !all().contains(record->name)) return false;
  keep(*std::move(record), ++revision_);
  return true;
}

bool CertificateLog::take_account(const wire::Json& json) {
  wire::JsonFields fields(json, "");
  std::string thumbprint = fields.text("thumbprint", 1, wire::kMostAcmeTextBytes);
  std::string key = fields.text("sealed", 1, wire::kMostAcmeTextBytes);
  if (!fields.finish() || !thumbprint_.empty()) return false;
  thumbprint_ = std::move(thumbprint);
  account_key_ = std::move(key);
  return true;
}

bool CertificateLog::take_wish(const wire::Json& json, std::int64_t time_ms) {
  const Result<Wish> wish = parse_wish(json);
  if (!wish) return false;
  const std::uint64_t before = revision_;
  for (const std::string& host : wish->hosts) {
    if (all().contains(host) || all().size() >= wire::kMostManagedCertificates) continue;
    wire::ManagedCertificate record;
    record.name = host;
    record.is_on_demand = wish->is_on_demand;
    record.prefers_tls = wish->prefers_tls;
    record.since_ms = time_ms;
    keep(std::move(record), ++revision_);
  }
  return revision_ != before;
}

void CertificateLog::keep(wire::ManagedCertificate record, std::uint64_t revision) {
  if (const auto* const before = by_name_.find(record.name)) by_revision_.erase(before->second->revision);
  const auto kept = std::make_shared<const Kept>(Kept{revision, std::move(record)});
  by_name_.put(kept->record.name, kept);
  by_revision_.put(revision, kept);
}

void CertificateLog::drop(const std::string& name) {
  by_revision_.erase(by_name_.find(name)->second->revision);
  by_name_.erase(name);
}

void CertificateLog::write(wire::JsonWriter& to) const {
  if (thumbprint_.empty() && revision_ == 0) return;
  to.key("certificates").begin_object().key("revision").number(revision_);
  if (!thumbprint_.empty()) to.key("account").raw(account_payload(thumbprint_, account_key_));
  to.key("hosts").begin_array();
  by_revision_.for_each([&to](std::uint64_t revision, const auto& kept) {
    to.begin_array().number(revision).raw(wire::object_of(kept->record)).end_array();
  });
  to.end_array().end_object();
}

void CertificateLog::read(wire::JsonFields& state) {
  const wire::Json* const object = state.has("certificates") ? state.object("certificates") : nullptr;
  if (object == nullptr) return;
  wire::JsonFields fields(*object, "");
  revision_ = fields.number("revision");
  const wire::Json* const account = fields.has("account") ? fields.object("account") : nullptr;
  if (account != nullptr && !take_account(*account)) fields.wrong("account", "is malformed");
  if (const wire::Json* const hosts = fields.array("hosts", wire::kMostManagedCertificates)) {
    for (const wire::Json& row : hosts->items()) {
      auto record = wire::parse_managed_certificate(row.items().size() == 2 ? row.items()[1] : row, false);
      if (!record || row.items().size() != 2) return state.wrong("certificates", "has a malformed row");
      keep(*std::move(record), row.items()[0].number().value_or(0));
    }
  }
  if (const auto finished = fields.finish(); !finished) state.wrong("certificates", finished.error().context);
}

}  // namespace meridian::control

#include "control-plane/log/certificate_state.h"

#include <utility>

namespace meridian::control {

Result<CertificateState::CertificateRequest> CertificateState::parse_certificate_request(
    const wire::Json& json) {
  wire::JsonObjectReader fields(json, "");
  CertificateRequest request;
  request.is_on_demand = fields.read_bool("on_demand");
  request.prefers_tls = fields.read_bool("prefers_tls");
  if (const wire::Json* const hosts = fields.read_array("hosts", kMaxRequestedHosts)) {
    for (const wire::Json& host : hosts->items()) {
      if (!wire::is_certifiable(host.text()) || (request.is_on_demand && host.text().starts_with('*')))
        fields.report_invalid("hosts", "has a name that cannot have a certificate");
      request.hosts.push_back(host.text());
    }
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

std::string CertificateState::serialize_certificate_request(const CertificateRequest& request) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("hosts").begin_array();
  for (const std::string& host : request.hosts) writer.string(host);
  writer.end_array().key("on_demand").boolean(request.is_on_demand);
  writer.key("prefers_tls").boolean(request.prefers_tls).end_object();
  return text;
}

std::string CertificateState::make_acme_account_payload(std::string_view thumbprint,
                                                        std::string_view sealed_key) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("thumbprint").string(thumbprint).key("sealed").string(sealed_key).end_object();
  return text;
}

std::string CertificateState::serialize_certificate_removal(std::string_view name) {
  std::string text;
  wire::JsonWriter(text).begin_object().key("name").string(name).end_object();
  return text;
}

const CertificateState::VersionedRecord* CertificateState::first_record_after_revision(
    std::uint64_t revision) const {
  const auto* const found = by_revision_.first_after(revision);
  return found == nullptr ? nullptr : found->second.get();
}

bool CertificateState::apply(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  if (!json) return false;
  if (entry.kind == kAccountKind) return apply_acme_account_entry(*json);
  if (entry.kind == kWantedKind) return apply_certificate_request(*json, entry.time_ms);
  if (entry.kind == kRemovedKind) {
    wire::JsonObjectReader fields(*json, "");
    const std::string name = fields.read_string("name", 1, wire::kMaxAcmeTextBytes);
    if (!fields.finish_validation() || !records_by_name().contains(name)) return false;
    erase_record(name);
    return true;
  }
  Result<wire::ManagedCertificate> record = wire::parse_managed_certificate(*json, false);
  if (!record || !records_by_name().contains(record->name)) return false;
  store_record(*std::move(record), ++revision_);
  return true;
}

bool CertificateState::apply_acme_account_entry(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "");
  std::string thumbprint = fields.read_string("thumbprint", 1, wire::kMaxAcmeTextBytes);
  std::string key = fields.read_string("sealed", 1, wire::kMaxAcmeTextBytes);
  if (!fields.finish_validation() || !thumbprint_.empty()) return false;
  thumbprint_ = std::move(thumbprint);
  account_key_ = std::move(key);
  return true;
}

bool CertificateState::apply_certificate_request(const wire::Json& json, std::int64_t time_ms) {
  const Result<CertificateRequest> request = parse_certificate_request(json);
  if (!request) return false;
  const std::uint64_t before = revision_;
  for (const std::string& host : request->hosts) {
    if (records_by_name().contains(host) || records_by_name().size() >= wire::kMaxManagedCertificates)
      continue;
    wire::ManagedCertificate record;
    record.name = host;
    record.is_on_demand = request->is_on_demand;
    record.prefers_tls = request->prefers_tls;
    record.since_ms = time_ms;
    store_record(std::move(record), ++revision_);
  }
  return revision_ != before;
}

void CertificateState::store_record(wire::ManagedCertificate record, std::uint64_t revision) {
  if (const auto* const before = by_name_.find(record.name)) by_revision_.erase(before->second->revision);
  const auto kept = std::make_shared<const VersionedRecord>(VersionedRecord{revision, std::move(record)});
  by_name_.put(kept->record.name, kept);
  by_revision_.put(revision, kept);
}

void CertificateState::erase_record(const std::string& name) {
  by_revision_.erase(by_name_.find(name)->second->revision);
  by_name_.erase(name);
}

void CertificateState::write_snapshot_json(wire::JsonWriter& to) const {
  if (thumbprint_.empty() && revision_ == 0) return;
  to.key("certificates").begin_object().key("revision").number(revision_);
  if (!thumbprint_.empty()) to.key("account").raw_json(make_acme_account_payload(thumbprint_, account_key_));
  to.key("hosts").begin_array();
  by_revision_.for_each([&to](std::uint64_t revision, const auto& kept) {
    to.begin_array().number(revision).raw_json(wire::to_json_object(kept->record)).end_array();
  });
  to.end_array().end_object();
}

void CertificateState::read_snapshot_json(wire::JsonObjectReader& state) {
  const wire::Json* const object =
      state.has_member("certificates") ? state.read_object("certificates") : nullptr;
  if (object == nullptr) return;
  wire::JsonObjectReader fields(*object, "");
  revision_ = fields.read_number("revision");
  const wire::Json* const account = fields.has_member("account") ? fields.read_object("account") : nullptr;
  if (account != nullptr && !apply_acme_account_entry(*account))
    fields.report_invalid("account", "is malformed");
  if (const wire::Json* const hosts = fields.read_array("hosts", wire::kMaxManagedCertificates)) {
    for (const wire::Json& row : hosts->items()) {
      auto record = wire::parse_managed_certificate(row.items().size() == 2 ? row.items()[1] : row, false);
      if (!record || row.items().size() != 2)
        return state.report_invalid("certificates", "has a malformed row");
      store_record(*std::move(record), row.items()[0].number().value_or(0));
    }
  }
  if (const auto finished = fields.finish_validation(); !finished)
    state.report_invalid("certificates", finished.error().context);
}

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/cow_map.h"
#include "control-plane/log/log_entry.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/managed_certificate.h"

namespace meridian::control {

// The fleet's ACME account and host certificates, with all private keys encrypted. Part of ClusterState. It
// is derived from log entries that nodes write only while the fleet configuration has `acme`. These entries
// are not sent on the purge stream. Copies are cheap, as they share the records.
class CertificateState {
 public:
  // Log entry that creates the ACME account; written once, by the leader.
  static constexpr std::string_view kAccountKind = "acme-account";
  // Kind of the log entry that requests certificates. Any control node writes it on behalf of an edge.
  static constexpr std::string_view kWantedKind = "certificate-wanted";
  // Log entry with one host's certificate record; written by the leader.
  static constexpr std::string_view kRecordKind = "certificate";
  static constexpr std::string_view kRemovedKind = "certificate-removed";
  // Maximum number of hosts in one certificate request.
  static constexpr std::size_t kMaxRequestedHosts = 500;

  // The hosts for which an edge requests certificates. Used as the body of the edge's API request and as the
  // payload of the log entry.
  struct CertificateRequest {
    std::vector<std::string> hosts;
    bool is_on_demand = false;
    bool prefers_tls = false;
  };
  [[nodiscard]] static Result<CertificateRequest> parse_certificate_request(const wire::Json& json);
  static std::string serialize_certificate_request(const CertificateRequest& request);
  static std::string make_acme_account_payload(std::string_view thumbprint, std::string_view sealed_key);
  static std::string serialize_certificate_removal(std::string_view name);

  // Returns the ACME account key's thumbprint, or an empty string if there is no account yet.
  const std::string& account_key_thumbprint() const { return thumbprint_; }
  const std::string& account_key() const { return account_key_; }

  // A certificate record with its revision. Every change gets the next revision number, so that readers can
  // fetch changes incrementally.
  struct VersionedRecord {
    std::uint64_t revision = 0;
    wire::ManagedCertificate record;
  };
  using ByName = CowMap<std::string, std::shared_ptr<const VersionedRecord>>;
  const ByName& records_by_name() const { return by_name_; }
  // Returns the record with the lowest revision greater than `revision`, or nullptr if there is none.
  const VersionedRecord* first_record_after_revision(std::uint64_t revision) const;

  // Applies a log entry. Returns false if its payload is malformed or changes nothing.
  [[nodiscard]] bool apply(const LogEntry& entry);
  // Writes the JSON member "certificates", unless no entry was ever applied.
  void write_snapshot_json(wire::JsonWriter& to) const;
  // Reads the output of write_snapshot_json().
  void read_snapshot_json(wire::JsonObjectReader& state);

 private:
  bool apply_acme_account_entry(const wire::Json& json);
  bool apply_certificate_request(const wire::Json& json, std::int64_t time_ms);
  void store_record(wire::ManagedCertificate record, std::uint64_t revision);
  void erase_record(const std::string& name);

  std::string thumbprint_;
  std::string account_key_;
  std::uint64_t revision_ = 0;
  ByName by_name_;
  CowMap<std::uint64_t, std::shared_ptr<const VersionedRecord>> by_revision_;
};

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// The state of one host's ACME-managed certificate, as stored in an edge's file or the control plane's log,
// and as sent to edges. Hosts that share a certificate have one record each, with the same chain and key.
// Times are milliseconds since the Unix epoch.
struct ManagedCertificate {
  std::string name;  // a host name, or a wildcard such as "*.example.test"
  bool is_on_demand = false;
  // True to prefer the TLS-ALPN-01 challenge, because the edge has no plain HTTP listener.
  bool prefers_tls = false;
  std::int64_t since_ms = 0;  // when the certificate was first requested

  std::string chain;  // certificate chain in PEM; empty if no certificate has been issued yet
  std::string key;    // private key in PEM; encrypted in the log
  std::string ca_url;
  std::int64_t not_before_ms = 0;
  std::int64_t not_after_ms = 0;
  std::int64_t obtained_ms = 0;
  std::int64_t renew_ms = 0;

  // The ACME order in progress, persisted so that the next process can resume it.
  struct Order {
    std::string url;  // URL of the ACME order; empty if no order is in progress
    std::string ca_url;
    std::string key;        // private key for the certificate being ordered
    std::string challenge;  // key authorization for TLS-ALPN-01, or for a wildcard's DNS-01; may be empty
    std::uint64_t interruptions = 0;
    bool operator==(const Order&) const = default;
  } order;

  std::uint64_t failures = 0;  // failed attempts since the last issuance
  std::int64_t retry_ms = 0;   // earliest time of the next attempt
  std::string error;           // error of the last attempt

  // The CAs that responded with Retry-After, and when each may be contacted again.
  std::map<std::string, std::int64_t> paused_cas;

  bool operator==(const ManagedCertificate&) const = default;
};

inline constexpr std::size_t kMaxManagedCertificates = 20'000;
inline constexpr std::size_t kMaxChainBytes = 32 * 1024;
inline constexpr std::size_t kMaxAcmeTextBytes = 2048;  // limit for a URL, an error message or a key

// Returns true if a public CA can issue a certificate for `name`: it is lower-case, has several labels, and
// is neither an IP address nor a private name. Such a name is also a safe file name.
bool is_publicly_certifiable(std::string_view name);
// Returns true if a public or a private CA can issue a certificate for `name`. Private CAs add the names
// under .internal, .local and .home.arpa, whose records the releases before 0.2.0 cannot read.
bool is_certifiable(std::string_view name);

// Writes the certificate into an open JSON object. The private keys go into the member "keys".
void write_members(const ManagedCertificate& certificate, JsonWriter& to);
// Parses a certificate record from JSON. Edges set `allows_unknown`, because a later release may send them
// additional members.
[[nodiscard]] Result<ManagedCertificate> parse_managed_certificate(const Json& json, bool allows_unknown);

// Returns "missing", "ending" (less than a sixth of the lifetime is left), "failing" (valid, but renewal
// fails) or "valid".
std::string_view certificate_state_name(const ManagedCertificate& certificate, std::int64_t now_ms);
// Writes the JSON object that `meridian certificates` shows, without private keys. `next_ms` is when the next
// order is due.
void write_certificate_status(const ManagedCertificate& certificate, std::int64_t next_ms,
                              std::int64_t now_ms, JsonWriter& to);

}  // namespace meridian::wire

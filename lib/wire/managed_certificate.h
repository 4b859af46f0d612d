#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::wire {

// All that is kept about the certificate of one host that gets it by ACME: in a file of an edge, in the log
// of a control plane, and on its way to edges. Times are milliseconds since the Unix epoch.
struct ManagedCertificate {
  std::string name;  // a host, or "*.example.test"
  bool is_on_demand = false;
  bool prefers_tls = false;   // the edge has no listener for plain HTTP
  std::int64_t since_ms = 0;  // when it was first wanted

  std::string chain;  // PEM; empty: there is no certificate yet
  std::string key;    // PEM; sealed in the log
  std::string authority;
  std::int64_t not_before_ms = 0;
  std::int64_t not_after_ms = 0;
  std::int64_t obtained_ms = 0;
  std::int64_t renew_ms = 0;

  // The order that runs. The next process that orders continues it.
  struct Order {
    std::string url;  // empty: there is none
    std::string authority;
    std::string key;        // of the certificate to come
    std::string challenge;  // the key authorization that edges show by TLS-ALPN-01; may be empty
    std::uint64_t interruptions = 0;
    bool operator==(const Order&) const = default;
  } order;

  std::uint64_t failures = 0;  // since the last certificate
  std::int64_t retry_ms = 0;   // no attempt before
  std::string error;           // of the last attempt
  // Authorities that have sent Retry-After, with the end of that time.
  std::map<std::string, std::int64_t> paused;

  bool operator==(const ManagedCertificate&) const = default;
};

inline constexpr std::size_t kMaxManagedCertificates = 20'000;
inline constexpr std::size_t kMaxChainBytes = 32 * 1024;
inline constexpr std::size_t kMaxAcmeTextBytes = 2048;  // of a url, an error, a key

// Whether a public authority can certify the name: in lower case, with several labels, not an address, and
// not of a private network. Such a name is safe as the name of a file.
bool is_publicly_certifiable(std::string_view name);

// The keys stand in the member "keys".
void write_members(const ManagedCertificate& certificate, JsonWriter& to);
// `allows_unknown`: for edges, to which a later release may send more members.
[[nodiscard]] Result<ManagedCertificate> parse_managed_certificate(const Json& json, bool allows_unknown);

// "missing", "ending" (less than a sixth of its life is left), "failing" (valid, but not renewed) or "valid".
std::string_view certificate_state_name(const ManagedCertificate& certificate, std::int64_t now_ms);
// The object that `meridian certificates` shows. Has no key. `next_ms`: when the next order is due.
void write_certificate_status(const ManagedCertificate& certificate, std::int64_t next_ms,
                              std::int64_t now_ms, JsonWriter& to);

}  // namespace meridian::wire

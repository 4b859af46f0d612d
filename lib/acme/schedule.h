#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/acme/messages.h"
#include "lib/acme/settings.h"
#include "lib/wire/managed_certificate.h"

// Pure functions that decide when to order a certificate, from which CA and with which challenge. Times are
// milliseconds since the Unix epoch; `random_value` is a random number.
namespace meridian::acme {

using Record = wire::ManagedCertificate;

inline constexpr std::string_view kHttpChallenge = "http-01";
inline constexpr std::string_view kTlsChallenge = "tls-alpn-01";
inline constexpr std::string_view kDnsChallenge = "dns-01";
inline constexpr std::string_view kPersistentDnsChallenge = "dns-persist-01";
inline constexpr std::int64_t kHourMs = 3'600'000;
inline constexpr std::string_view kNoDnsProviderError =
    "a wildcard needs DNS-01: set `acme.dns_hook`, or in a fleet `steering.zone` or each node's "
    "`acme_dns_hook`";

// Returns true if `name` lies below `domain`.
bool is_subdomain(std::string_view name, std::string_view domain);
// Returns the domain that CAs count a host's certificates against: the last two labels, or three under a
// suffix such as "co.uk". This approximates the Public Suffix List.
std::string_view registered_domain(std::string_view host);
// Returns true for the well-known public CAs, which never learn of private host names.
bool is_public_ca(const CaSettings& ca);
// Returns the host name in a segment of a URL's path, in lower case and with "%2A" decoded.
std::string host_from_path_segment(std::string_view segment);
inline bool has_dns_challenge(const Record& record) {
  return record.name.starts_with("*.") && !record.order.challenge.empty();
}

// Returns the initial record for a host that now needs a certificate.
Record new_certificate_record(std::string name, bool is_on_demand, bool prefers_tls, std::int64_t now_ms);

// Returns true if the host should have a certificate: it is configured, or `on_demand` is enabled and covers
// it. `on_demand` also covers a host that was removed from the configuration but still has a certificate.
// Each renewal of such a host needs approval from the operator's `permission_url`.
bool needs_certificate(const Record& record, const AcmeSettings& settings);
// Returns true if the record can be dropped. A removed host's certificate is kept until it expires, because
// the host may be added again. A record without a certificate is kept for the sake of its backoff.
bool is_record_obsolete(const Record& record, const AcmeSettings& settings, std::int64_t now_ms);

// Delays the removal of expired certificates. A wall clock that is ahead makes all of them look expired, so
// each is kept until it has looked expired for kGraceMs on the steady clock.
class ExpiryGracePeriod {
 public:
  static constexpr std::int64_t kGraceMs = 12 * kHourMs;
  bool can_remove_record(const Record& record, const AcmeSettings& settings, std::int64_t now_ms,
                         std::int64_t steady_ms);

 private:
  std::map<std::string, std::int64_t, std::less<>> since_ms_;
};

// Counts on-demand hosts, to enforce the limits on their total number and on new hosts per hour.
class OnDemandQuota {
 public:
  explicit OnDemandQuota(std::int64_t now_ms) : now_ms_(now_ms) {}
  void count_host(const Record& record);
  bool is_within_limits(const OnDemandSettings& limits) const {
    return recent_ < limits.budget && all_ < limits.hosts;
  }

 private:
  std::int64_t now_ms_;
  std::size_t recent_ = 0;
  std::size_t all_ = 0;
};

// Returns the configured CA with this ACME directory URL, or nullptr.
const CaSettings* find_ca_settings(const AcmeSettings& settings, std::string_view directory);

struct OrderAttempt {
  std::int64_t at_ms = 0;
  const CaSettings* ca = nullptr;            // CA to order from; points into the AcmeSettings
  std::vector<std::string_view> challenges;  // challenge types; the first that the CA offers is used
};
// Plans the next attempt. Failed attempts rotate through the CAs, and each full rotation switches the
// preferred challenge type.
OrderAttempt plan_next_order_attempt(const Record& record, const AcmeSettings& settings, std::int64_t now_ms);

// The reason why an order attempt failed.
struct OrderFailure {
  std::string text;
  bool is_transient = false;  // true if the error is transient, so the order may still succeed
  std::int64_t retry_after_ms = 0;
  bool is_slow = false;       // the CA answers, but has not completed the order yet
  bool is_not_found = false;  // the CA does not find a part of the order, possibly only for the moment
  // The errors of the hosts that are at fault, if the CA has named any. The other hosts need not back off.
  std::map<std::string, std::string> host_errors = {};
  bool may_concern_one_host = false;  // the CA has rejected the set of names
};
Record apply_order_failure(Record record, const AcmeSettings& settings, const std::string& ca,
                           const OrderFailure& failure, std::int64_t now_ms, std::uint64_t random_value);
// Returns the record with an order due at once, as `meridian certificates renew` requests. Discards the
// backoff and the CAs' Retry-After.
Record apply_renewal_request(Record record, std::int64_t now_ms);
// The `retry_ms` by which a control node marks a record in the log as a renewal request to the leader.
inline constexpr std::int64_t kRenewalRequestMark = 1;
// Returns the record updated with the newly issued certificate.
Record apply_issued_certificate(Record record, std::string chain, std::int64_t not_before_ms,
                                std::int64_t not_after_ms, std::int64_t now_ms);
// Picks a random renewal time in the CA's suggested window. Returns the record's existing renewal time if
// that is already in the window.
std::int64_t pick_renewal_time(const Record& record, const RenewalWindow& window, std::uint64_t random_value);

}  // namespace meridian::acme

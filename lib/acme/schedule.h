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
inline constexpr std::string_view kDnsChallenge = "dns-persist-01";
inline constexpr std::int64_t kHourMs = 3'600'000;

// Returns the initial record for a host that now needs a certificate.
Record new_certificate_record(std::string name, bool is_on_demand, bool prefers_tls, std::int64_t now_ms);

// Returns true if the host should have a certificate: it is configured, or `on_demand` is enabled and covers
// it. `on_demand` also covers a host that was removed from the configuration but still has a certificate.
// Each renewal of such a host needs approval from the operator's `permission_url`.
bool needs_certificate(const Record& record, const AcmeSettings& settings);
// Returns true if the record can be dropped. A removed host's certificate is kept until it expires, because
// the host may be added again.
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
};
Record apply_order_failure(Record record, const AcmeSettings& settings, const std::string& ca,
                           const OrderFailure& failure, std::int64_t now_ms, std::uint64_t random_value);
// Returns the record updated with the newly issued certificate.
Record apply_issued_certificate(Record record, std::string chain, std::int64_t not_before_ms,
                                std::int64_t not_after_ms, std::int64_t now_ms);
// Picks a random renewal time in the CA's suggested window. Returns the record's existing renewal time if
// that is already in the window.
std::int64_t pick_renewal_time(const Record& record, const RenewalWindow& window, std::uint64_t random_value);

}  // namespace meridian::acme

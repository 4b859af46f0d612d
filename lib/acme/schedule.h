#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/acme/messages.h"
#include "lib/acme/settings.h"
#include "lib/wire/managed_certificate.h"

// Decides which certificates to order when, where and how, as pure functions. Times are milliseconds since
// the Unix epoch; `chance` is a random number.
namespace meridian::acme {

using Record = wire::ManagedCertificate;

inline constexpr std::string_view kHttpChallenge = "http-01";
inline constexpr std::string_view kTlsChallenge = "tls-alpn-01";
inline constexpr std::string_view kDnsChallenge = "dns-persist-01";
inline constexpr std::int64_t kHourMs = 3'600'000;

// The record of a host that is wanted from now on.
Record new_record(std::string name, bool is_on_demand, bool prefers_tls, std::int64_t now_ms);

// Whether the host is to have a certificate. With `on_demand` the app decides about a host that has one, and
// that the configuration no longer names.
bool needs_certificate(const Record& record, const Settings& settings);
// Whether the record can be dropped. The certificate of a host that is gone stays until it expires, because
// the host may come back.
bool is_obsolete(const Record& record, const Settings& settings, std::int64_t now_ms);

// Says when to drop an obsolete record. A clock that is ahead makes all certificates look expired, so these
// stay until they have looked so for kGraceMs of the steady clock.
class ExpiryGracePeriod {
 public:
  static constexpr std::int64_t kGraceMs = 12 * kHourMs;
  bool may_drop(const Record& record, const Settings& settings, std::int64_t now_ms, std::int64_t steady_ms);

 private:
  std::map<std::string, std::int64_t, std::less<>> since_ms_;
};

// Counts hosts against the limits of `on_demand`.
class OnDemandQuota {
 public:
  explicit OnDemandQuota(std::int64_t now_ms) : now_ms_(now_ms) {}
  void add(const Record& record);
  bool is_within_limits(const OnDemandSettings& limits) const {
    return recent_ < limits.budget && all_ < limits.hosts;
  }

 private:
  std::int64_t now_ms_;
  std::size_t recent_ = 0;
  std::size_t all_ = 0;
};

// Returns nullptr if the settings do not name the authority.
const CaSettings* find_authority(const Settings& settings, std::string_view directory);

struct OrderAttempt {
  std::int64_t at_ms = 0;
  const CaSettings* authority = nullptr;     // of the settings
  std::vector<std::string_view> challenges;  // the first one that the authority offers is used
};
// Failed attempts rotate through the authorities, and each round begins with another challenge.
OrderAttempt next_attempt(const Record& record, const Settings& settings, std::int64_t now_ms);

// Why an attempt has failed.
struct OrderFailure {
  std::string text;
  bool is_transient = false;  // the order itself may still succeed
  std::int64_t retry_after_ms = 0;
};
Record record_after_failure(Record record, const Settings& settings, const std::string& authority,
                            const OrderFailure& failure, std::int64_t now_ms, std::uint64_t random_value);
// The record with the certificate that its order has brought.
Record record_after_issuance(Record record, std::string chain, std::int64_t not_before_ms,
                             std::int64_t not_after_ms, std::int64_t now_ms);
// When to renew, given the authority's suggestion. A time that lies in the window already stays.
std::int64_t pick_renewal_time(const Record& record, const RenewalWindow& window, std::uint64_t random_value);

}  // namespace meridian::acme

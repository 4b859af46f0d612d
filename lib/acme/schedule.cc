#include "lib/acme/schedule.h"

#include <algorithm>
#include <utility>

namespace meridian::acme {
namespace {

constexpr std::uint64_t kMaxDoublings = 6;
// An order is abandoned after this many transient errors, so that another CA is tried.
constexpr std::uint64_t kMaxInterruptions = 3;
// Minimum time between two renewals of a certificate, as a multiple of AcmeSettings::retry_ms. Prevents a
// tight loop of orders if the CA keeps reporting that a renewal is due.
constexpr std::int64_t kMinRenewalPause = 30;

// Upper bound on any backoff or Retry-After delay.
constexpr std::int64_t kLongestPauseMs = 8 * 24 * kHourMs;

// Returns `time_ms`, or 0 if it is after `latest_ms`, which means that it was recorded while the clock was
// wrong.
std::int64_t zero_if_later_than(std::int64_t time_ms, std::int64_t latest_ms) {
  return time_ms > latest_ms ? 0 : time_ms;
}

bool is_recent(const Record& record, std::int64_t now_ms) {
  return record.since_ms > now_ms - kHourMs && record.since_ms <= now_ms + kHourMs;
}

std::int64_t paused_until(const Record& record, const CaSettings& ca, std::int64_t now_ms) {
  const auto found = record.paused_cas.find(ca.directory);
  return found == record.paused_cas.end() ? 0 : zero_if_later_than(found->second, now_ms + kLongestPauseMs);
}

std::vector<std::string_view> challenges_for(const Record& record, const AcmeSettings& settings) {
  if (record.name.starts_with("*.")) return {kDnsChallenge};
  if (settings.should_forward_challenge(record.name)) return {kTlsChallenge};
  const bool is_second_round = record.failures / settings.cas.size() % 2 == 1;
  if (record.prefers_tls != is_second_round) return {kTlsChallenge, kHttpChallenge};
  return {kHttpChallenge, kTlsChallenge};
}

}  // namespace

Record new_certificate_record(std::string name, bool is_on_demand, bool prefers_tls, std::int64_t now_ms) {
  Record record;
  record.name = std::move(name);
  record.is_on_demand = is_on_demand;
  record.prefers_tls = prefers_tls;
  record.since_ms = now_ms;
  return record;
}

bool needs_certificate(const Record& record, const AcmeSettings& settings) {
  if (settings.names.contains(record.name)) return true;
  return settings.on_demand && !settings.excepted.contains(record.name) &&
         (record.is_on_demand || (!record.chain.empty() && !record.name.starts_with('*')));
}

bool is_record_obsolete(const Record& record, const AcmeSettings& settings, std::int64_t now_ms) {
  if (settings.names.contains(record.name)) return false;
  // A record that has no certificate becomes obsolete one hour after its creation. Until then, OnDemandQuota
  // needs it to enforce the limit on new hosts per hour.
  return record.chain.empty() ? !is_recent(record, now_ms) : now_ms > record.not_after_ms;
}

bool ExpiryGracePeriod::can_remove_record(const Record& record, const AcmeSettings& settings,
                                          std::int64_t now_ms, std::int64_t steady_ms) {
  const bool may = is_record_obsolete(record, settings, now_ms);
  if (may && !record.chain.empty() &&
      steady_ms - since_ms_.try_emplace(record.name, steady_ms).first->second < kGraceMs)
    return false;
  since_ms_.erase(record.name);
  return may;
}

void OnDemandQuota::count_host(const Record& record) {
  if (!record.is_on_demand) return;
  ++all_;
  if (is_recent(record, now_ms_)) ++recent_;
}

const CaSettings* find_ca_settings(const AcmeSettings& settings, std::string_view directory) {
  const auto found =
      std::find_if(settings.cas.begin(), settings.cas.end(),
                   [directory](const CaSettings& each) { return each.directory == directory; });
  return found == settings.cas.end() ? nullptr : &*found;
}

OrderAttempt plan_next_order_attempt(const Record& record, const AcmeSettings& settings,
                                     std::int64_t now_ms) {
  OrderAttempt attempt{
      zero_if_later_than(record.retry_ms, now_ms + kHourMs + (settings.retry_ms << kMaxDoublings)),
      find_ca_settings(settings, record.order.ca_url), challenges_for(record, settings)};
  if (attempt.ca != nullptr) {
    attempt.at_ms = std::max(attempt.at_ms, paused_until(record, *attempt.ca, now_ms));
    return attempt;
  }
  // A certificate from a CA that is no longer configured, such as a staging CA, is replaced immediately.
  if (!record.chain.empty() && find_ca_settings(settings, record.ca_url) != nullptr) {
    attempt.at_ms = std::max(
        {attempt.at_ms, record.renew_ms,
         zero_if_later_than(record.obtained_ms, now_ms + kHourMs) + kMinRenewalPause * settings.retry_ms});
  }
  const std::int64_t due_ms = std::max(attempt.at_ms, now_ms);
  const auto free_ms = [&](const CaSettings& each) {
    return std::max(due_ms, paused_until(record, each, now_ms));
  };
  const std::size_t count = settings.cas.size();
  attempt.ca = &settings.cas[record.failures % count];
  for (std::size_t i = 1; i < count; ++i) {
    const CaSettings& other = settings.cas[(record.failures + i) % count];
    if (free_ms(other) < free_ms(*attempt.ca)) attempt.ca = &other;
  }
  attempt.at_ms = std::max(attempt.at_ms, paused_until(record, *attempt.ca, now_ms));
  return attempt;
}

Record apply_order_failure(Record record, const AcmeSettings& settings, const std::string& ca,
                           const OrderFailure& failure, std::int64_t now_ms, std::uint64_t random_value) {
  record.error = sanitize_text(failure.text);
  std::erase_if(record.paused_cas, [&](const auto& each) {
    return each.second <= now_ms || find_ca_settings(settings, each.first) == nullptr;
  });
  if (failure.retry_after_ms > 0) record.paused_cas[ca] = now_ms + failure.retry_after_ms;
  if (failure.is_transient && failure.retry_after_ms <= kHourMs && record.order.ca_url == ca &&
      ++record.order.interruptions <= kMaxInterruptions) {
    record.retry_ms = now_ms + settings.retry_ms;
    return record;
  }
  record.order = {};
  record.retry_ms = 0;
  const std::size_t count = settings.cas.size();
  if (++record.failures % count != 0) return record;
  const std::int64_t pause_ms = settings.retry_ms << std::min(record.failures / count - 1, kMaxDoublings);
  // Add jitter, so that hosts that failed together do not retry together.
  record.retry_ms = now_ms + pause_ms -
                    static_cast<std::int64_t>(random_value % static_cast<std::uint64_t>(pause_ms / 4 + 1));
  return record;
}

Record apply_issued_certificate(Record record, std::string chain, std::int64_t not_before_ms,
                                std::int64_t not_after_ms, std::int64_t now_ms) {
  Record next = new_certificate_record(std::move(record.name), record.is_on_demand, record.prefers_tls,
                                       record.since_ms);
  next.chain = std::move(chain);
  next.key = std::move(record.order.key);
  next.ca_url = std::move(record.order.ca_url);
  next.not_before_ms = not_before_ms;
  next.not_after_ms = not_after_ms;
  next.obtained_ms = now_ms;
  next.renew_ms = not_before_ms + (not_after_ms - not_before_ms) / 3 * 2;
  return next;
}

std::int64_t pick_renewal_time(const Record& record, const RenewalWindow& window,
                               std::uint64_t random_value) {
  // Renew before the last fifth of the lifetime, to leave time to notice failures.
  const std::int64_t latest_ms = record.not_after_ms - (record.not_after_ms - record.not_before_ms) / 5;
  const std::int64_t end_ms = std::clamp(window.end_ms, record.not_before_ms, latest_ms);
  const std::int64_t start_ms = std::clamp(window.start_ms, record.not_before_ms, end_ms);
  if (record.renew_ms >= start_ms && record.renew_ms <= end_ms) return record.renew_ms;
  return start_ms +
         static_cast<std::int64_t>(random_value % static_cast<std::uint64_t>(end_ms - start_ms + 1));
}

}  // namespace meridian::acme

#include "edge/origins/dns_failure_tracker.h"

#include <algorithm>

namespace meridian::edge {
namespace {

std::string failure_message(const Resolver::LookupOutcome& lookup) {
  std::string sentence = "cannot look up " + std::string(lookup.name) + ": " + std::string(lookup.why);
  sentence += lookup.out_of_date_ms ? "; its old addresses stay in use" : "; requests that need it fail";
  if (lookup.out_of_date_ms && lookup.end == Resolver::LookupOutcome::Status::kNoSuchName)
    sentence += " for at most " + std::to_string(Resolver::kMaxStaleAfterNegativeMs / 1000) + " s";
  return sentence + "; check the name, and the name servers in /etc/resolv.conf or resolver.nameserver";
}

}  // namespace

void DnsFailureTracker::record_lookup(const Resolver::LookupOutcome& lookup) {
  const bool is_found = lookup.end == Resolver::LookupOutcome::Status::kFound;
  {
    const MutexLock lock(mutex_);
    const auto known = failures_.find(lookup.name);
    if (is_found) {
      if (known != failures_.end()) failures_.erase(known);
      return;
    }
    if (known == failures_.end() && failures_.size() >= kMaxNames) {
      std::erase_if(failures_,
                    [&](const auto& each) { return lookup.now_ms - each.second.last_ms > kRememberMs; });
    }
    if (known != failures_.end() || failures_.size() < kMaxNames) {
      LastFailure& failure = failures_[std::string(lookup.name)];
      failure.why = lookup.why;
      failure.last_ms = lookup.now_ms;
      failure.is_gone = lookup.end == Resolver::LookupOutcome::Status::kNoSuchName;
      failure.out_of_date_since_ms.reset();
      if (lookup.out_of_date_ms) failure.out_of_date_since_ms = lookup.now_ms - *lookup.out_of_date_ms;
    }
  }
  counts_[static_cast<std::size_t>(lookup.end) - 1].fetch_add(1, std::memory_order_relaxed);
  if (pacer_.should_log(lookup.now_ms)) logger_.error(failure_message(lookup));
}

std::vector<DnsFailureTracker::FailingName> DnsFailureTracker::failing_names(std::int64_t now_ms) const {
  std::vector<FailingName> list;
  const MutexLock lock(mutex_);
  for (const auto& [name, failure] : failures_) {
    if (now_ms - failure.last_ms > kRememberMs) continue;
    FailingName& each = list.emplace_back(FailingName{name, failure.why, std::nullopt, failure.is_gone});
    if (failure.out_of_date_since_ms)
      each.out_of_date_ms = std::max<std::int64_t>(now_ms - *failure.out_of_date_since_ms, 0);
  }
  return list;
}

void DnsFailureTracker::report_metrics(stats::MetricSink& to, std::int64_t now_ms) const {
  using stats::SourcedMetric;
  constexpr std::array<std::string_view, 3> kReasons = {"gone", "refused", "silent"};
  for (std::size_t i = 0; i < kReasons.size(); ++i) {
    const std::uint64_t count = counts_[i].load(std::memory_order_relaxed);
    to.report_value(SourcedMetric::kLookupFailures, static_cast<double>(count), {kReasons[i]});
  }
  std::size_t names = 0;
  std::int64_t oldest_ms = 0;
  for (const FailingName& each : failing_names(now_ms)) {
    if (!each.out_of_date_ms) continue;
    ++names;
    oldest_ms = std::max(oldest_ms, *each.out_of_date_ms);
  }
  to.report_value(SourcedMetric::kOldNames, static_cast<double>(names));
  to.report_value(SourcedMetric::kOldestAddresses, static_cast<double>(oldest_ms) / 1000);
}

}  // namespace meridian::edge

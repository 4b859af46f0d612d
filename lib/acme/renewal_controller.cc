#include "lib/acme/renewal_controller.h"

#include <algorithm>
#include <utility>

namespace meridian::acme {
namespace {

// Hosts are rescanned periodically because the wall clock may jump, which timers do not notice.
constexpr std::int64_t kHostSweepMs = 60'000;
// Polling intervals for renewal information (RFC 9773 section 4.3).
constexpr std::int64_t kDefaultRenewalPollMs = 6 * kHourMs;
constexpr std::int64_t kMaxRenewalPollMs = 24 * kHourMs;

}  // namespace

RenewalController::RenewalController(Environment parts, std::shared_ptr<const AcmeSettings> settings,
                                     const AccountKey& key)
    : parts_(std::move(parts)),
      settings_(std::move(settings)),
      permission_client_(parts_.loop, parts_.resolver, "", settings_->timeout_ms),
      timer_(parts_.loop, [this] { start_due_orders_and_polls(); }) {
  for (const CaSettings& ca : settings_->cas) {
    accounts_[ca.directory] =
        std::make_unique<AcmeAccount>(parts_.loop, parts_.resolver, *settings_, ca, key);
  }
}

bool RenewalController::update_settings(std::shared_ptr<const AcmeSettings> settings) {
  if (settings->cas != settings_->cas || settings->contact != settings_->contact ||
      settings->timeout_ms != settings_->timeout_ms)
    return false;
  settings_ = std::move(settings);
  sweep_ms_ = 0;
  timer_.arm(0);
  return true;
}

void RenewalController::add_record(Record record) {
  const std::string name = record.name;
  if (!hosts_.try_emplace(name, Host{std::move(record)}).second) return;
  enqueue_host(name);
  timer_.arm(0);
}

void RenewalController::retry_missing_certificates(std::uint64_t limit) {
  for (auto& [name, host] : hosts_) {
    if (!host.record.chain.empty() || host.record.is_on_demand || host.early_retries >= limit) continue;
    host.wants_early_retry = true;
    if (jobs_.contains(name)) continue;
    skip_backoff(host);
    enqueue_host(name);
  }
  timer_.arm(0);
}

// Repeats the last round of attempts at once. The repetition does not lengthen the next backoff.
void RenewalController::skip_backoff(Host& host) const {
  Record& record = host.record;
  if (!std::exchange(host.wants_early_retry, false) || record.retry_ms <= parts_.loop.wall_ms()) return;
  ++host.early_retries;
  record.retry_ms = 0;
  if (record.order.url.empty())
    record.failures -= std::min<std::uint64_t>(record.failures, settings_->cas.size());
}

void RenewalController::dequeue_host(std::string_view name) {
  const Host& host = hosts_.find(name)->second;
  due_.erase({host.rank, name});
  waiting_.erase({host.attempt_ms, name});
  renewal_polls_.erase({host.next_poll_ms, name});
}

void RenewalController::enqueue_host(std::string_view name) {
  dequeue_host(name);
  auto& [key, host] = *hosts_.find(name);
  const Record& record = host.record;
  if (jobs_.contains(key) || !needs_certificate(record, *settings_)) return;
  const std::int64_t now_ms = parts_.loop.wall_ms();
  host.attempt_ms = plan_next_order_attempt(record, *settings_, now_ms).at_ms;
  if (host.attempt_ms > now_ms) {
    waiting_.emplace(host.attempt_ms, key);
    if (accounts_.contains(record.ca_url)) renewal_polls_.emplace(host.next_poll_ms, key);
    return;
  }
  // Rank the hosts that are due for a certificate. A host tries the configured CAs in turn; a round is one
  // attempt at each CA. Priority goes to:
  // 1. the fewest failed rounds;
  // 2. hosts in the middle of a round;
  // 3. the earliest expiry (a host without a certificate comes first);
  // 4. on-demand hosts, because a client is waiting.
  const std::size_t count = settings_->cas.size();
  host.rank = {record.failures / count, record.failures % count == 0, record.not_after_ms,
               !record.is_on_demand};
  due_.emplace(host.rank, key);
}

void RenewalController::rescan_hosts() {
  const std::int64_t steady_ms = parts_.loop.now_ms();
  sweep_ms_ = steady_ms + kHostSweepMs;
  for (auto each = hosts_.begin(); each != hosts_.end();) {
    const auto host = each++;
    const std::string& name = host->first;
    if (jobs_.contains(name)) continue;
    if (!grace_.can_remove_record(host->second.record, *settings_, parts_.loop.wall_ms(), steady_ms)) {
      enqueue_host(name);
      continue;
    }
    dequeue_host(name);
    parts_.record_store.remove(name);
    hosts_.erase(host);
  }
}

void RenewalController::start_due_orders_and_polls() {
  const std::int64_t steady_ms = parts_.loop.now_ms();
  if (steady_ms >= sweep_ms_) rescan_hosts();
  while (!waiting_.empty() && waiting_.begin()->first <= parts_.loop.wall_ms())
    enqueue_host(waiting_.begin()->second);
  while (!due_.empty() && jobs_.size() < kMaxOrders) {
    const std::string_view name = due_.begin()->second;
    const Record& record = hosts_.find(name)->second.record;
    const OrderAttempt attempt = plan_next_order_attempt(record, *settings_, parts_.loop.wall_ms());
    // Check that the order is still due, because the wall clock may have been set back since the host was
    // queued.
    if (attempt.at_ms <= parts_.loop.wall_ms()) start_renewal_job(record, attempt);
    enqueue_host(name);
  }
  if (running_poll_ == nullptr && !renewal_polls_.empty() && renewal_polls_.begin()->first <= steady_ms)
    poll_renewal_info(hosts_.find(renewal_polls_.begin()->second)->second.record);
  std::int64_t sleep_ms = sweep_ms_ - steady_ms;
  if (!waiting_.empty()) sleep_ms = std::min(sleep_ms, waiting_.begin()->first - parts_.loop.wall_ms());
  if (running_poll_ == nullptr && !renewal_polls_.empty())
    sleep_ms = std::min(sleep_ms, renewal_polls_.begin()->first - steady_ms);
  timer_.arm(std::max<std::int64_t>(sleep_ms, 0));
}

void RenewalController::end_renewal_job(const std::string& name) {
  jobs_.erase(name);
  skip_backoff(hosts_.at(name));
  enqueue_host(name);
  timer_.arm(0);
}

// Starts a certificate order. Before renewing an on-demand certificate, asks the operator's `permission_url`
// whether the host is still allowed. A first order skips this, because the edge has already asked. Only an
// explicit denial stops the renewal, so that customers keep their certificates while that URL is down.
void RenewalController::start_renewal_job(const Record& record, const OrderAttempt& attempt) {
  RenewalJob& job = *(jobs_[record.name] = std::make_shared<RenewalJob>());
  job.authority = attempt.ca->directory;
  job.challenges = attempt.challenges;
  const std::optional<OnDemandSettings>& demand = settings_->on_demand;
  if (!demand || settings_->names.contains(record.name) || record.chain.empty())
    return start_order(record.name);
  job.permission_request = permission_client_.send(
      "GET", demand->permission_url + "?domain=" + record.name, "",
      [this, name = record.name](const HttpResponseOrError& answer) {
        if (answer.status / 100 != 4 || answer.is_transient()) return start_order(name);
        on_order_failed(name, {"the app no longer allows this host: " + answer.error});
      });
}

void RenewalController::start_order(const std::string& name) {
  RenewalJob& job = *jobs_.at(name);
  AcmeOrder::Dependencies parts{
      .loop = parts_.loop,
      .account = *accounts_.at(job.authority),
      .challenges = job.challenges,
      .has_propagated = [this](const Record& record) { return parts_.record_store.has_propagated(record); },
      .save = [this](const Record& record,
                     std::function<void()> then) { save_order_progress(record, std::move(then)); },
      .issued = [this](const Record& record) { on_issued(record); },
      .failed = [this, name](const OrderFailure& failure) { on_order_failed(name, failure); }};
  job.order = std::make_unique<AcmeOrder>(std::move(parts), hosts_.at(name).record);
}

// Stores the record, then runs `then` in a later event loop iteration, so that the AcmeOrder is not destroyed
// inside its own call.
void RenewalController::save_order_progress(const Record& record, std::function<void()> then) {
  hosts_.at(record.name).record = record;
  parts_.record_store.save(record, [this, &loop = parts_.loop, job = std::weak_ptr(jobs_.at(record.name)),
                                    name = record.name, then = std::move(then)](const Result<void>& saved) {
    loop.post([this, job, name, then, saved] {
      if (job.expired()) return;
      if (saved) return then();
      // Abandon the order if saving it failed. The saved order holds the private key, so without it a restart
      // could lose the issued certificate.
      on_order_failed(name, {"cannot store the order: " + saved.error().context});
    });
  });
}

void RenewalController::on_issued(const Record& record) {
  const std::shared_ptr<RenewalJob>& running = jobs_.at(record.name);
  running->order.reset();
  parts_.record_store.save(record, [this, job = std::weak_ptr(running), record](const Result<void>& saved) {
    if (job.expired()) return;
    if (saved) {
      ++parts_.counts.issued;
      parts_.logger.info("obtained a certificate for " + record.name + " from " + record.ca_url);
      hosts_.at(record.name) = Host{record};
    } else {
      // The certificate could not be saved. Keep the pending order, because resuming it downloads the same
      // certificate again.
      ++parts_.counts.failed;
      parts_.logger.error("cannot store the certificate of " + record.name + ": " + saved.error().context);
      hosts_.at(record.name).record.retry_ms = parts_.loop.wall_ms() + settings_->retry_ms;
    }
    end_renewal_job(record.name);
  });
}

void RenewalController::on_order_failed(const std::string& name, const OrderFailure& failure) {
  Record& record = hosts_.at(name).record;
  record = apply_order_failure(record, *settings_, jobs_.at(name)->authority, failure, parts_.loop.wall_ms(),
                               parts_.loop.random().next_u64());
  ++parts_.counts.failed;
  parts_.logger.error("cannot obtain a certificate for " + record.name + ": " + record.error);
  // Keep this host counted against kMaxOrders until its failure is stored. This slows down failing orders, so
  // that they cannot flood the log.
  const std::weak_ptr<RenewalJob> job = jobs_.at(record.name) = std::make_shared<RenewalJob>();
  parts_.record_store.save(record, [this, job, host = record.name](const Result<void>&) {
    if (!job.expired()) end_renewal_job(host);
  });
}

void RenewalController::poll_renewal_info(const Record& record) {
  running_poll_ =
      accounts_.at(record.ca_url)
          ->fetch_renewal_info(certificate_renewal_id(record.chain),
                               [this, name = record.name,
                                obtained_ms = record.obtained_ms](const HttpResponseOrError& answer) {
                                 running_poll_.reset();
                                 timer_.arm(0);
                                 const auto host = hosts_.find(name);
                                 if (host != hosts_.end() && host->second.record.obtained_ms == obtained_ms)
                                   on_renewal_info(name, answer);
                               });
}

void RenewalController::on_renewal_info(const std::string& name, const HttpResponseOrError& answer) {
  Host& host = hosts_.at(name);
  const std::int64_t usual_ms = answer.is_transient() ? kHourMs : kDefaultRenewalPollMs;
  dequeue_host(name);
  host.next_poll_ms =
      parts_.loop.now_ms() + std::clamp(answer.retry_after_ms > 0 ? answer.retry_after_ms : usual_ms,
                                        settings_->retry_ms, kMaxRenewalPollMs);
  // The CA is unavailable, so postpone the renewal information polls of all its hosts. An account sends one
  // request at a time, so certificate orders would otherwise wait behind the failing polls.
  if (answer.is_transient()) {
    for (auto& [other_name, other] : hosts_) {
      if (other.record.ca_url != host.record.ca_url || other.next_poll_ms >= host.next_poll_ms) continue;
      dequeue_host(other_name);
      other.next_poll_ms = host.next_poll_ms;
      enqueue_host(other_name);
    }
  }
  if (jobs_.contains(name)) return;
  Record record = host.record;
  if (const std::optional<RenewalWindow> window =
          answer.error.empty() ? parse_renewal_window(answer.json) : std::nullopt)
    record.renew_ms = pick_renewal_time(record, *window, parts_.loop.random().next_u64());
  // Clear the failure state if the renewal is no longer due: the clock was ahead, or the CA moved its window.
  if (record.order.url.empty() && record.renew_ms > parts_.loop.wall_ms()) {
    record.error.clear();
    record.failures = 0;
    record.retry_ms = 0;
  }
  if (std::exchange(host.record, record) != record)
    parts_.record_store.save(record, [](const Result<void>&) {});
  enqueue_host(name);
}

}  // namespace meridian::acme

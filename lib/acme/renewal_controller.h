#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "lib/acme/account.h"
#include "lib/acme/order.h"
#include "lib/acme/schedule.h"
#include "lib/base/logger.h"

namespace meridian::acme {

// Durable storage for certificate records: a directory, or the control plane's log. Edges serve the
// certificates saved here.
class CertificateRecordStore {
 public:
  // Completion callback. Called once, possibly synchronously.
  using Done = std::function<void(const Result<void>&)>;
  virtual void save(const Record& record, Done done) = 0;
  virtual void remove(const std::string& name) = 0;
  // Returns true if the saved record has reached the edges, so that they can answer its challenge.
  virtual bool has_propagated(const Record&) const { return true; }
  // Returns true if name servers publish the DNS-01 challenges of the saved records.
  virtual bool has_name_servers() const { return false; }

 protected:
  ~CertificateRecordStore() = default;
};

struct OrderCounts {
  std::atomic<std::uint64_t> issued{0};
  std::atomic<std::uint64_t> failed{0};
};

// Orders, renews and retries certificates for the configured hosts, following the policy in schedule.h.
// Configured hosts of one registered domain that are due together share an order. Only one controller uses a
// record store at a time: the one on the edge that locked the directory, or the one on the leader. Use from
// one event loop only.
class RenewalController {
 public:
  static constexpr std::size_t kMaxOrders = 8;  // limit on concurrent orders

  struct Environment {
    EventLoop& loop;
    Resolver& resolver;
    CertificateRecordStore& record_store;
    OrderCounts& counts;
    Logger logger;
  };
  RenewalController(Environment parts, std::shared_ptr<const AcmeSettings> settings, const AccountKey& key);

  // Applies new settings. Returns false if the CAs, the contact or the timeout changed; the caller must then
  // create a new controller, which resumes the pending orders.
  [[nodiscard]] bool update_settings(std::shared_ptr<const AcmeSettings> settings);
  // Adds a stored or new record. Does nothing if the host name is already known.
  void add_record(Record record);
  // Retries the hosts that have never had a certificate without waiting for their backoff, because a cause of
  // their failures may be gone. Each host is retried in this way at most `limit` times, as CAs limit failed
  // validations. A CA's Retry-After still holds.
  void retry_missing_certificates(std::uint64_t limit);
  // Orders the host's certificate now, unless an order is running. Also retries the failing hosts that could
  // share the certificate. Does nothing if the host is unknown.
  void renew_now(std::string_view name);
  bool has_host(std::string_view name) const { return hosts_.contains(name); }

 private:
  using HostPriority = std::tuple<std::uint64_t, bool, std::int64_t, bool>;
  // Renewal state of one host. `next_poll_ms` is its sort key in `renewal_polls_`, `attempt_ms` in
  // `waiting_`, and `rank` in `due_`.
  struct Host {
    Record record;
    std::int64_t next_poll_ms = 0;  // time of the next renewal information poll, on the steady clock
    std::int64_t attempt_ms = 0;
    HostPriority rank = {};
    std::uint64_t early_retries = 0;
    bool wants_early_retry = false;  // true while retry_missing_certificates() waits for a running job
    // Limit on the names in the host's next order. Halved whenever the CA rejects an order without naming the
    // host that is at fault.
    std::size_t max_names = SIZE_MAX;
    std::uint64_t slow_attempts = 0;  // attempts in a row that the CA has let time out
  };
  template <class Key>
  // Hosts ordered by `Key`; each string_view points to a key of `hosts_`.
  using Queue = std::set<std::pair<Key, std::string_view>>;
  struct RenewalJob {
    std::vector<std::string> names;  // the hosts that share the order
    std::string authority;
    std::vector<std::string_view> challenges;
    std::unique_ptr<AsyncOperation>
        permission_request;  // pending permission request to the on-demand endpoint
    std::unique_ptr<AcmeOrder> order;
  };
  void start_due_orders_and_polls();
  void rescan_hosts();
  void enqueue_host(std::string_view name);
  void dequeue_host(std::string_view name);
  void skip_backoff(Host& host) const;
  bool can_share_order(const Record& record) const;
  std::vector<std::string> hosts_with_same_certificate(const Record& record) const;
  std::vector<std::string> select_hosts_for_order(const Host& first, const OrderAttempt& attempt) const;
  void start_renewal_job(const Host& first, const OrderAttempt& attempt);
  void remove_from_job(const std::string& name);
  void end_renewal_job(RenewalJob& job);
  void start_order(RenewalJob& job);
  void save_records(const RenewalJob& job, const AcmeOrder::Records& records,
                    CertificateRecordStore::Done done);
  void save_order_progress(RenewalJob& job, const AcmeOrder::Records& records, std::function<void()> then);
  void on_issued(RenewalJob& job, const AcmeOrder::Records& records);
  void on_order_failed(RenewalJob& job, const OrderFailure& failure);
  void apply_failure_to_host(Host& host, const RenewalJob& job, OrderFailure failure,
                             std::uint64_t random_value);
  void poll_renewal_info(const Record& record);
  void on_renewal_info(const std::string& name, const HttpResponseOrError& answer);

  const Environment parts_;
  std::shared_ptr<const AcmeSettings> settings_;
  // ACME accounts, keyed by the CA's directory URL.
  std::map<std::string, std::unique_ptr<AcmeAccount>, std::less<>> accounts_;
  UrlClient permission_client_;
  DnsChallengePublisher dns_;
  std::map<std::string, Host, std::less<>> hosts_;
  std::map<std::string, std::shared_ptr<RenewalJob>, std::less<>> jobs_;  // by host; hosts share a job
  std::size_t job_count_ = 0;
  // Hosts whose next order is due now (`due_`) or later (`waiting_`). Every host that needs a certificate and
  // has no running job is in one of these queues, so no event has to scan all hosts.
  Queue<HostPriority> due_;
  Queue<std::int64_t> waiting_;
  Queue<std::int64_t> renewal_polls_;
  std::int64_t sweep_ms_ = 0;  // time of the next scan of all hosts, on the steady clock
  ExpiryGracePeriod grace_;
  AcmeAccount::RequestHandle running_poll_;
  Timer timer_;
};

}  // namespace meridian::acme

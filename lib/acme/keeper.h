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

#include "lib/acme/account.h"
#include "lib/acme/order.h"
#include "lib/acme/schedule.h"

namespace meridian::acme {

// The durable store of the records: a folder, or the log of a control plane. Edges serve the certificates
// that it has saved.
class RecordStore {
 public:
  // Is called once, perhaps inside.
  using Done = std::function<void(const Result<void>&)>;
  virtual void save(const Record& record, Done done) = 0;
  virtual void remove(const std::string& name) = 0;
  // Whether the edges can answer the challenge of this record, which has been saved.
  virtual bool has_propagated(const Record&) const { return true; }

 protected:
  ~RecordStore() = default;
};

struct OrderCounts {
  std::atomic<std::uint64_t> issued{0};
  std::atomic<std::uint64_t> failed{0};
};

// Keeps the wanted hosts supplied with certificates: orders, renews and tries again, as schedule.h says. Only
// one keeper works on a ledger at a time: that of the edge that has locked the folder, or that of the leader.
// On one loop.
class RenewalController {
 public:
  static constexpr std::size_t kMaxOrders = 8;  // at one time

  struct Environment {
    EventLoop& loop;
    Resolver& resolver;
    RecordStore& record_store;
    OrderCounts& counts;
    std::function<void(const std::string&)> say;
  };
  RenewalController(Environment parts, std::shared_ptr<const Settings> settings, const AccountKey& key);

  // False: these settings need another keeper, which continues the orders of this one.
  [[nodiscard]] bool update_settings(std::shared_ptr<const Settings> settings);
  // Takes a record of the ledger, or a new one. A name that it knows stays as it is.
  void add_record(Record record);
  bool has_host(std::string_view name) const { return hosts_.contains(name); }

 private:
  using Rank = std::tuple<std::uint64_t, bool, std::int64_t, bool>;
  // The last three members are the host's keys in the queues.
  struct Host {
    Record record;
    std::int64_t next_poll_ms = 0;  // when to ask the authority for its suggestion, by the steady clock
    std::int64_t attempt_ms = 0;
    Rank rank = {};
  };
  template <class Key>
  using Queue = std::set<std::pair<Key, std::string_view>>;  // with the keys of hosts_
  struct Job {
    std::string authority;
    std::vector<std::string_view> challenges;
    std::unique_ptr<Operation> permission_request;  // the app
    std::unique_ptr<Order> order;
  };
  void run_due_work();
  void sweep_hosts();
  void enqueue(std::string_view name);
  void dequeue(std::string_view name);
  void end_job(const std::string& name);
  void start_job(const Record& record, const OrderAttempt& attempt);
  void start_order(const std::string& name);
  void save_step(const Record& record, std::function<void()> then);
  void on_issued(const Record& record);
  void on_failed(const std::string& name, const OrderFailure& trouble);
  void poll_renewal_info(const Record& record);
  void on_renewal_info(const std::string& name, const HttpResult& answer);

  const Environment parts_;
  std::shared_ptr<const Settings> settings_;
  std::map<std::string, std::unique_ptr<Account>, std::less<>> accounts_;  // by directory
  UrlClient permission_client_;
  std::map<std::string, Host, std::less<>> hosts_;
  std::map<std::string, std::shared_ptr<Job>, std::less<>> jobs_;
  // A wanted host without a job is in one of the first two, so that no event needs a scan of all hosts.
  Queue<Rank> due_;
  Queue<std::int64_t> waiting_;
  Queue<std::int64_t> renewal_polls_;
  std::int64_t sweep_ms_ = 0;  // when to look at all hosts, by the steady clock
  ExpiryGracePeriod grace_;
  Account::RequestHandle running_poll_;
  Timer timer_;
};

}  // namespace meridian::acme

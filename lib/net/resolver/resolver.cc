#include <algorithm>
#include <iterator>
#include <unordered_map>
#include <utility>

#include "lib/net/resolver/dns_client.h"
#include "lib/net/resolver/hosts_file.h"
#include "lib/net/resolver/known_addresses.h"
#include "lib/net/resolver/moved_host_detector.h"
#include "lib/net/resolver/srv_resolver.h"
#include "lib/net/socket/connect.h"

namespace meridian {
namespace {

constexpr std::size_t kLongestName = 253;  // maximum length of a host name as text (RFC 1035 section 2.3.4)

// How long to wait for IPv6 addresses once IPv4 addresses have arrived (RFC 8305 section 3 recommends 50 ms).
constexpr std::int64_t kOtherFamilyMs = 50;

using Addresses = std::vector<SocketAddress>;

// A caller waiting for a lookup. Shared by the cache entry and the caller's AsyncOperation, whose destructor
// clears `done`.
struct Waiter {
  Resolver::Done done;
  std::uint16_t port = 0;
};

class Waiting final : public AsyncOperation {
 public:
  explicit Waiting(std::shared_ptr<Waiter> waiter) : waiter_(std::move(waiter)) {}
  ~Waiting() override { waiter_->done = nullptr; }

 private:
  std::shared_ptr<Waiter> waiter_;
};

bool is_ipv4(const SocketAddress& address) { return address.family() == AF_INET; }

Addresses with_port(Addresses addresses, std::uint16_t port) {
  for (SocketAddress& address : addresses) address.set_port(port);
  return addresses;
}

// Names under "localhost" always resolve to loopback (RFC 6761 section 6.3).
bool is_localhost(const std::string& name) { return name == "localhost" || name.ends_with(".localhost"); }

Addresses localhost() {
  return {SocketAddress::from_ip("127.0.0.1", 0).value(), SocketAddress::from_ip("::1", 0).value()};
}

// The cached result for a name, and the running query, if there is one.
struct Entry {
  Entry(EventLoop& loop, std::string its_name, std::function<void()> on_deadline,
        std::function<void()> on_patience)
      : name(std::move(its_name)),
        deadline(loop, std::move(on_deadline)),
        grace_timer(loop, std::move(on_patience)) {}

  const std::string name;
  Addresses addresses;             // addresses from the last successful lookup
  std::string found_as;            // fully qualified name that resolved to `addresses`
  std::int64_t good_until_ms = 0;  // when the TTL of `addresses` expires

  // When to drop `addresses` after NXDOMAIN or NODATA; 0 until such an answer arrives.
  std::int64_t gone_until_ms = 0;
  std::int64_t refresh_at_ms = 0;  // the cached result is served without a new query until this time
  std::int64_t requery_at_ms = 0;  // the same for resolve_again()
  std::string failure;             // why the last lookup failed; empty after a complete answer
  std::vector<std::shared_ptr<Waiter>> waiters;
  std::vector<std::string> full_names;  // search list candidates, tried until one has addresses
  std::size_t name_index = 0;           // index of the entry in `full_names` that is being queried
  std::uint64_t round = 0;              // query generation, used to ignore late answers
  int queries_in_flight = 0;            // number of A and AAAA queries in flight
  DnsAnswer v4;
  DnsAnswer v6;
  Timer deadline;
  // Ends the wait for a slow DNS answer when usable addresses already exist: either stale addresses, or IPv4
  // addresses while the AAAA answer is pending.
  Timer grace_timer;
};

// Returns whichever of the A and AAAA answers best explains a failed lookup.
const DnsAnswer& worse_answer(const Entry& entry) {
  const auto failed = [](const DnsAnswer& answer) { return answer.kind == DnsAnswer::Kind::kFailed; };
  return failed(entry.v6) && !failed(entry.v4) ? entry.v6 : entry.v4;
}

class DnsResolver final : public Resolver {
 public:
  DnsResolver(EventLoop& loop, const Options& options)
      : loop_(loop),
        options_(options),
        hosts_(options.hosts_file),
        dns_(loop, {options.nameserver, options.resolv_conf, options.timeout_ms}),
        services_(loop, dns_, *this, options_) {}

  std::unique_ptr<AsyncOperation> resolve(const std::string& host, std::uint16_t port, Done done) override {
    return look_up(host, port, false, std::move(done));
  }
  std::unique_ptr<AsyncOperation> resolve_again(const std::string& host, std::uint16_t port,
                                                Done done) override {
    return look_up(host, port, true, std::move(done));
  }
  std::shared_ptr<MovedHostDetector> moved_host_detector() override { return moved_hosts_; }

 private:
  std::unique_ptr<AsyncOperation> look_up(const std::string& host, std::uint16_t port, bool is_requery,
                                          Done done);
  void end_lookup_failure(const std::string& name);
  Entry& find_or_create_entry(const std::string& name);
  void evict_if_full();
  bool answer_from_cache(const Entry& entry, std::uint16_t port, const Done& done);
  bool has_usable_addresses(const Entry& entry) const;
  void adopt_newer_addresses(Entry& entry) const;
  void start_lookup(Entry& entry);
  void query_next_name(Entry& entry);
  bool should_try_next_name(const Entry& entry) const;
  void on_answer(const std::string& name, std::uint64_t round, DnsType type, DnsAnswer answer);
  void on_grace_timeout(const std::string& name);
  void finish_lookup(Entry& entry);
  void store_answer(Entry& entry);
  void store_addresses(Entry& entry) const;
  void report(const Entry& entry) const;
  static void notify_waiters(Entry& entry, const Result<Addresses>& result);
  static Failure make_lookup_error(const Entry& entry);

  EventLoop& loop_;
  const Options options_;
  KnownAddresses* const known_ = options_.known_addresses;
  HostsFile hosts_;
  std::unordered_map<std::string, std::unique_ptr<Entry>> entries_;
  DnsClient dns_;
  SrvResolver services_;
  const std::shared_ptr<MovedHostDetector> moved_hosts_ = std::make_shared<MovedHostDetector>(loop_, *this);
};

std::unique_ptr<AsyncOperation> DnsResolver::look_up(const std::string& host, std::uint16_t port,
                                                     bool is_requery, Done done) {
  if (const auto literal = SocketAddress::from_ip(host, port)) {
    done(Addresses{*literal});
    return nullptr;
  }
  const std::string requested_name = lowercase_dns_name(host);
  const std::string name =
      requested_name.substr(0, requested_name.size() - (requested_name.ends_with('.') ? 1 : 0));
  if (name.empty() || name.size() > kLongestName) {
    done(fail(ErrorCode::kInvalid, ErrorSource::kOperator, "\"" + host + "\" is not a valid host name"));
    return nullptr;
  }
  if (port == 0 && is_srv_name(name)) return services_.resolve(requested_name, is_requery, std::move(done));
  hosts_.refresh(loop_.now_ms());
  if (const Addresses* listed = hosts_.find(name)) {
    end_lookup_failure(requested_name);
    done(with_port(*listed, port));
    return nullptr;
  }
  if (is_localhost(name)) {
    done(with_port(localhost(), port));
    return nullptr;
  }
  Entry& entry = find_or_create_entry(requested_name);
  const bool is_requery_due = is_requery && entry.requery_at_ms <= loop_.now_ms();
  if (is_requery_due) entry.requery_at_ms = loop_.now_ms() + kRequeryMs;
  if (entry.queries_in_flight == 0 && (is_requery_due || entry.refresh_at_ms <= loop_.now_ms()))
    start_lookup(entry);
  const bool awaits_query = is_requery && entry.queries_in_flight != 0 && entry.failure.empty();
  if (!awaits_query && answer_from_cache(entry, port, done)) return nullptr;
  auto waiter = std::make_shared<Waiter>(Waiter{std::move(done), port});
  entry.waiters.push_back(waiter);
  return std::make_unique<Waiting>(std::move(waiter));
}

// Reports that a name whose lookups were failing has addresses again, because the hosts file now lists it.
void DnsResolver::end_lookup_failure(const std::string& name) {
  const auto found = entries_.find(name);
  if (found == entries_.end() || found->second->failure.empty()) return;
  found->second->failure.clear();
  found->second->refresh_at_ms = 0;
  if (options_.on_lookup) report(*found->second);
}

Entry& DnsResolver::find_or_create_entry(const std::string& name) {
  if (const auto found = entries_.find(name); found != entries_.end()) return *found->second;
  evict_if_full();
  auto entry = std::make_unique<Entry>(
      loop_, name, [this, name] { finish_lookup(*entries_.at(name)); },
      [this, name] { on_grace_timeout(name); });
  return *entries_.emplace(name, std::move(entry)).first->second;
}

// If the cache is full, evicts the entry that expires first among those without a running query.
void DnsResolver::evict_if_full() {
  if (entries_.size() < kMaxCachedNames) return;
  auto oldest = entries_.end();
  for (auto it = entries_.begin(); it != entries_.end(); ++it) {
    if (it->second->queries_in_flight != 0) continue;
    if (oldest == entries_.end() || it->second->refresh_at_ms < oldest->second->refresh_at_ms) oldest = it;
  }
  if (oldest != entries_.end()) entries_.erase(oldest);
}

bool DnsResolver::has_usable_addresses(const Entry& entry) const {
  const std::int64_t now_ms = loop_.now_ms();
  return !entry.addresses.empty() && now_ms < entry.good_until_ms + kMaxStaleMs &&
         (entry.gone_until_ms == 0 || now_ms < entry.gone_until_ms);
}

// Answers from the cache if possible: with fresh addresses, a recent failure, or stale addresses while DNS is
// failing. Returns false if the caller must wait.
bool DnsResolver::answer_from_cache(const Entry& entry, std::uint16_t port, const Done& done) {
  const bool fresh = loop_.now_ms() < entry.refresh_at_ms;
  const bool failing = !entry.failure.empty();
  if (!fresh && !(failing && has_usable_addresses(entry))) return false;
  if (has_usable_addresses(entry)) {
    done(with_port(entry.addresses, port));
  } else {
    done(make_lookup_error(entry));
  }
  return true;
}

// Takes the answer of another resolver as stale addresses, if it is newer than the entry's own.
void DnsResolver::adopt_newer_addresses(Entry& entry) const {
  std::optional<KnownAddresses::Answer> answer = known_ == nullptr ? std::nullopt : known_->find(entry.name);
  if (!answer) return;
  const std::int64_t expiry_ms = answer->stale_since_ms(loop_);
  if (!entry.addresses.empty() && expiry_ms <= entry.good_until_ms) return;
  entry.addresses = std::move(answer->addresses);
  entry.found_as = std::move(answer->found_as);
  entry.good_until_ms = expiry_ms;
  entry.gone_until_ms = 0;
}

void DnsResolver::start_lookup(Entry& entry) {
  adopt_newer_addresses(entry);
  entry.full_names = dns_.expand_search_list(entry.name);
  entry.name_index = 0;
  entry.deadline.arm(options_.timeout_ms);
  if (has_usable_addresses(entry)) entry.grace_timer.arm(kStaleAfterMs);
  query_next_name(entry);
}

void DnsResolver::query_next_name(Entry& entry) {
  ++entry.round;
  entry.queries_in_flight = 2;
  entry.v4 = entry.v6 = DnsAnswer{};
  entry.v4.error_text = entry.v6.error_text =
      "no answer within " + std::to_string(options_.timeout_ms) + " ms";
  for (const DnsType type : {DnsType::kA, DnsType::kAaaa}) {
    dns_.query(entry.full_names[entry.name_index], type,
               [this, name = entry.name, round = entry.round, type](DnsAnswer answer) {
                 on_answer(name, round, type, std::move(answer));
               });
  }
}

// Returns true if the next name from the DNS search list should be queried. While cached addresses are
// usable, the search does not continue past the name that supplied them. Otherwise a brief outage of that
// name could switch to a later name that matches a wildcard record.
bool DnsResolver::should_try_next_name(const Entry& entry) const {
  using Kind = DnsAnswer::Kind;
  if (entry.v4.kind == Kind::kFound || entry.v6.kind == Kind::kFound) return false;
  if (entry.name_index + 1 == entry.full_names.size()) return false;
  if (!has_usable_addresses(entry)) return true;
  const bool failed = entry.v4.kind == Kind::kFailed || entry.v6.kind == Kind::kFailed;
  return !failed && entry.full_names[entry.name_index] != entry.found_as;
}

void DnsResolver::on_answer(const std::string& name, std::uint64_t round, DnsType type, DnsAnswer answer) {
  const auto found = entries_.find(name);
  if (found == entries_.end() || found->second->round != round || found->second->queries_in_flight == 0)
    return;
  Entry& entry = *found->second;
  const bool addresses = answer.kind == DnsAnswer::Kind::kFound;
  (type == DnsType::kA ? entry.v4 : entry.v6) = std::move(answer);
  if (--entry.queries_in_flight == 0) {
    if (!should_try_next_name(entry)) return finish_lookup(entry);
    ++entry.name_index;
    return query_next_name(entry);
  }
  if (addresses && type == DnsType::kA) entry.grace_timer.arm(kOtherFamilyMs);
}

// Called when a DNS query is too slow to keep the callers waiting. If the A answer has arrived, completes the
// lookup without the AAAA answer. Otherwise gives the callers any stale addresses, and lets the query
// continue.
void DnsResolver::on_grace_timeout(const std::string& name) {
  Entry& entry = *entries_.at(name);
  if (entry.v4.kind == DnsAnswer::Kind::kFound) return finish_lookup(entry);
  if (!has_usable_addresses(entry)) return;
  entry.failure = "no answer yet";
  notify_waiters(entry, entry.addresses);
}

void DnsResolver::finish_lookup(Entry& entry) {
  entry.queries_in_flight = 0;
  entry.deadline.cancel();
  entry.grace_timer.cancel();
  store_answer(entry);
  if (options_.on_lookup) report(entry);
  if (has_usable_addresses(entry)) {
    notify_waiters(entry, entry.addresses);
  } else {
    notify_waiters(entry, make_lookup_error(entry));
  }
}

void DnsResolver::store_answer(Entry& entry) {
  using Kind = DnsAnswer::Kind;
  if (entry.v4.kind == Kind::kFound || entry.v6.kind == Kind::kFound) return store_addresses(entry);
  const std::int64_t now_ms = loop_.now_ms();
  const DnsAnswer& worse = worse_answer(entry);
  if (worse.kind != Kind::kFailed && entry.gone_until_ms == 0)
    entry.gone_until_ms = now_ms + kMaxStaleAfterNegativeMs;
  if (worse.kind != Kind::kFailed && known_ != nullptr) known_->forget(entry.name);
  entry.failure = worse.error_text;
  entry.refresh_at_ms = now_ms + kFailureTtlMs;
}

// Stores the new addresses. A family whose query failed keeps its old addresses, which may be the only way to
// reach the origin.
void DnsResolver::store_addresses(Entry& entry) const {
  const std::string& full_name = entry.full_names[entry.name_index];
  const bool keeps_old = has_usable_addresses(entry) && entry.found_as == full_name;
  Addresses addresses;
  std::int64_t ttl_ms = options_.max_ttl_ms;
  for (const bool v4 : {true, false}) {
    const DnsAnswer& answer = v4 ? entry.v4 : entry.v6;
    addresses.insert(addresses.end(), answer.addresses.begin(), answer.addresses.end());
    if (answer.kind == DnsAnswer::Kind::kFound) ttl_ms = std::min(ttl_ms, answer.ttl_ms);
    if (answer.kind != DnsAnswer::Kind::kFailed || !keeps_old) continue;
    std::copy_if(entry.addresses.begin(), entry.addresses.end(), std::back_inserter(addresses),
                 [v4](const SocketAddress& address) { return is_ipv4(address) == v4; });
  }
  entry.addresses = std::move(addresses);
  entry.found_as = full_name;
  const std::int64_t now_ms = loop_.now_ms();
  entry.good_until_ms = entry.refresh_at_ms = now_ms + std::max(ttl_ms, options_.min_ttl_ms);
  entry.gone_until_ms = 0;
  entry.failure.clear();
  if (known_ != nullptr)
    known_->store(entry.name, {entry.addresses, full_name, loop_.wall_ms() + entry.good_until_ms - now_ms});
  if (entry.v4.kind != DnsAnswer::Kind::kFailed) return;
  // The A query failed. Most hosts need IPv4, so serve the partial result but retry soon.
  entry.failure = entry.v4.error_text;
  entry.refresh_at_ms = std::min(entry.refresh_at_ms, now_ms + kFailureTtlMs);
}

void DnsResolver::report(const Entry& entry) const {
  using End = LookupOutcome::Status;
  LookupOutcome lookup;
  lookup.name = entry.name;
  lookup.now_ms = loop_.now_ms();
  if (!entry.failure.empty()) {
    const DnsAnswer& worse = worse_answer(entry);
    lookup.end = worse.kind != DnsAnswer::Kind::kFailed ? End::kNoSuchName
                 : worse.was_refused                    ? End::kRefused
                                                        : End::kTimedOut;
    lookup.why = entry.failure;
    if (has_usable_addresses(entry))
      lookup.out_of_date_ms = std::max<std::int64_t>(lookup.now_ms - entry.good_until_ms, 0);
  }
  options_.on_lookup(lookup);
}

Failure DnsResolver::make_lookup_error(const Entry& entry) {
  return fail(ErrorCode::kUnresolved, ErrorSource::kOrigin,
              "cannot resolve " + entry.name + ": " + entry.failure, true);
}

// Runs the waiters' callbacks. A callback may destroy the resolver, so no member is accessed after the first
// call.
void DnsResolver::notify_waiters(Entry& entry, const Result<Addresses>& result) {
  const std::vector<std::shared_ptr<Waiter>> waiters = std::exchange(entry.waiters, {});
  const Result<Addresses> answer = result;
  for (const auto& waiter : waiters) {
    if (!waiter->done) continue;
    const Resolver::Done done = std::exchange(waiter->done, nullptr);
    if (answer) {
      done(with_port(*answer, waiter->port));
    } else {
      done(answer);
    }
  }
}

}  // namespace

std::unique_ptr<Resolver> Resolver::create(EventLoop& loop, const Options& options) {
  return std::make_unique<DnsResolver>(loop, options);
}

}  // namespace meridian

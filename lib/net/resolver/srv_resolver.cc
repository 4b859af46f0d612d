#include "lib/net/resolver/srv_resolver.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "lib/net/resolver/known_addresses.h"

namespace meridian {

// The cache entry for one SRV name.
struct SrvResolver::CachedService {
  CachedService(EventLoop& loop, std::string its_name)
      : name(std::move(its_name)), grace_timer(loop, [this] { on_grace_timeout(); }) {}
  // Called when the DNS query is slow. Gives the expired records to the waiting lookups, while the query
  // continues.
  void on_grace_timeout() {
    failure = "no answer yet";
    notify_waiters(*this);
  }

  const std::string name;
  std::vector<ServiceRecord> records;  // records from the last successful lookup
  std::string found_as;                // fully qualified name that resolved to `records`
  std::int64_t good_until_ms = 0;      // when the TTL of `records` expires

  // When to drop the stale `records` after a negative DNS answer (NXDOMAIN or NODATA). 0 until such an answer
  // arrives.
  std::int64_t gone_until_ms = 0;
  std::int64_t refresh_at_ms = 0;       // the cached result is served without a new query until this time
  std::int64_t requery_at_ms = 0;       // the same for Resolver::resolve_again()
  std::string failure;                  // why the last lookup failed; empty after a success
  std::vector<std::string> full_names;  // search list candidates, tried until one has records
  std::size_t name_index = 0;           // index into `full_names` of the running query
  std::uint64_t round = 0;              // query generation, used to ignore late answers
  bool is_open = false;                 // true while a query is in flight
  std::vector<Lookup*> waiting;
  Timer grace_timer;
};

// One caller's lookup: waits for the SRV records, then for the addresses of their targets.
class SrvResolver::Lookup final : public AsyncOperation {
 public:
  Lookup(SrvResolver& resolver, bool is_requery, Resolver::Done done)
      : resolver_(resolver),
        is_requery_(is_requery),
        done_(std::move(done)),
        next_(resolver.loop_, [this] { is_resolving_targets_ ? finish() : resolve_targets(); }),
        others_(resolver.loop_, [this] { finish(); }) {}
  ~Lookup() override {
    if (service_ != nullptr) std::erase(service_->waiting, this);
  }
  Lookup(const Lookup&) = delete;
  Lookup& operator=(const Lookup&) = delete;

  void wait_for(CachedService& service) {
    service_ = &service;
    service.waiting.push_back(this);
  }
  void detach_from_service() { service_ = nullptr; }
  void accept_records(const CachedService& service) {
    service_ = nullptr;
    records_ = service.records;
    order_srv_records(records_, resolver_.loop_.random());
    if (records_.size() > kMaxServers) records_.resize(kMaxServers);
    error_ = {ErrorCode::kUnresolved, ErrorSource::kOrigin, true,
              "cannot resolve " + service.name + ": " + service.failure};
    next_.schedule();
  }

 private:
  // Resolves the targets; cached answers arrive synchronously. The trailing dot bypasses the search list,
  // since SRV targets are fully qualified.
  void resolve_targets() {
    is_resolving_targets_ = true;
    open_ = records_.size();
    found_.resize(records_.size());
    address_lookups_.resize(records_.size());
    const auto look_up = is_requery_ ? &Resolver::resolve_again : &Resolver::resolve;
    for (std::size_t i = 0; i < records_.size(); ++i) {
      address_lookups_[i] = (resolver_.hosts_.*look_up)(
          records_[i].host + ".", records_[i].port,
          [this, i](Result<std::vector<SocketAddress>> addresses) { on_host(i, std::move(addresses)); });
    }
    if (open_ == 0) next_.schedule();
  }
  void on_host(std::size_t i, Result<std::vector<SocketAddress>> addresses) {
    --open_;
    if (addresses) {
      found_[i] = *std::move(addresses);
      if (!others_.is_armed()) others_.arm(kOtherTargetsWaitMs);
    } else {
      error_ = std::move(addresses.error());
    }
    if (open_ == 0) next_.schedule();
  }
  // Runs the caller's callback, which may destroy this object.
  void finish() {
    next_.cancel();
    others_.cancel();
    address_lookups_.clear();
    std::vector<SocketAddress> all;
    for (const auto& addresses : found_) all.insert(all.end(), addresses.begin(), addresses.end());
    const Resolver::Done done = std::move(done_);
    if (all.empty()) return done(Failure(std::move(error_)));
    done(std::move(all));
  }

  SrvResolver& resolver_;
  const bool is_requery_;
  Resolver::Done done_;
  CachedService* service_ = nullptr;  // set while waiting for this service's records
  std::vector<ServiceRecord> records_;
  std::vector<std::vector<SocketAddress>> found_;  // resolved addresses, indexed like `records_`
  std::vector<std::unique_ptr<AsyncOperation>>
      address_lookups_;  // pending address lookups, indexed like `records_`
  std::size_t open_ = 0;
  bool is_resolving_targets_ = false;  // true once the targets' addresses are being resolved
  Error error_;
  DeferredCall next_;
  Timer others_;
};

SrvResolver::SrvResolver(EventLoop& loop, DnsClient& dns, Resolver& hosts, const Resolver::Options& options)
    : loop_(loop), dns_(dns), hosts_(hosts), options_(options) {}

SrvResolver::~SrvResolver() {
  for (const auto& [name, service] : services_) {
    for (Lookup* const lookup : service->waiting) lookup->detach_from_service();
  }
}

std::unique_ptr<AsyncOperation> SrvResolver::resolve(const std::string& name, bool is_requery,
                                                     Resolver::Done done) {
  CachedService& service = find_or_add_service(name);
  const bool is_expired = service.refresh_at_ms <= loop_.now_ms();
  const bool is_requery_due = is_requery && service.requery_at_ms <= loop_.now_ms();
  if (is_requery_due) service.requery_at_ms = loop_.now_ms() + Resolver::kRequeryMs;
  if (!service.is_open && (is_expired || is_requery_due)) send_query(service);
  auto lookup = std::make_unique<Lookup>(*this, is_requery, std::move(done));
  // While DNS is failing, serve stale records at once instead of waiting for the query.
  const bool is_failing = !service.failure.empty() && has_usable_records(service);
  if (service.is_open && !is_failing && (is_expired || is_requery))
    lookup->wait_for(service);
  else
    lookup->accept_records(service);
  return lookup;
}

SrvResolver::CachedService& SrvResolver::find_or_add_service(const std::string& name) {
  if (const auto found = services_.find(name); found != services_.end()) return *found->second;
  if (services_.size() >= Resolver::kMaxCachedNames) {
    std::erase_if(services_, [this](const auto& each) {
      return !each.second->is_open && each.second->refresh_at_ms <= loop_.now_ms();
    });
  }
  return *services_.emplace(name, std::make_unique<CachedService>(loop_, name)).first->second;
}

bool SrvResolver::has_usable_records(const CachedService& service) const {
  const std::int64_t now_ms = loop_.now_ms();
  return !service.records.empty() && now_ms < service.good_until_ms + Resolver::kMaxStaleMs &&
         (service.gone_until_ms == 0 || now_ms < service.gone_until_ms);
}

// Takes the answer of another resolver as stale records, if it is newer than the service's own.
void SrvResolver::adopt_newer_records(CachedService& service) const {
  if (options_.known_addresses == nullptr) return;
  std::optional<KnownAddresses::Answer> answer = options_.known_addresses->find(service.name);
  if (!answer || (!service.records.empty() && answer->stale_since_ms(loop_) <= service.good_until_ms)) return;
  service.good_until_ms = answer->stale_since_ms(loop_);
  service.records = std::move(answer->services);
  service.found_as = std::move(answer->found_as);
  service.gone_until_ms = 0;
}

void SrvResolver::send_query(CachedService& service) {
  if (!service.is_open) {
    adopt_newer_records(service);
    service.is_open = true;
    service.name_index = 0;
    service.full_names = dns_.expand_search_list(service.name);
    if (has_usable_records(service)) service.grace_timer.arm(Resolver::kStaleAfterMs);
  }
  dns_.query(service.full_names[service.name_index], DnsType::kSrv,
             [this, name = service.name, round = ++service.round](DnsAnswer answer) {
               on_answer(name, round, std::move(answer));
             });
}

// Returns true if the next name from the DNS search list should be queried.
//
// While cached records are usable, the search continues only after a negative answer, and never past the name
// that supplied those records (`found_as`). Otherwise a brief outage of that name would switch to a different
// service.
bool SrvResolver::should_try_next_name(const CachedService& service, const DnsAnswer& answer) const {
  using Kind = DnsAnswer::Kind;
  if (answer.kind == Kind::kFound || service.name_index + 1 == service.full_names.size()) return false;
  if (!has_usable_records(service)) return true;
  return answer.kind == Kind::kNone && service.full_names[service.name_index] != service.found_as;
}

void SrvResolver::on_answer(const std::string& name, std::uint64_t round, DnsAnswer answer) {
  const auto found = services_.find(name);
  if (found == services_.end() || found->second->round != round) return;
  CachedService& service = *found->second;
  if (should_try_next_name(service, answer)) {
    ++service.name_index;
    return send_query(service);
  }
  service.is_open = false;
  service.grace_timer.cancel();
  if (options_.on_lookup) notify_lookup_callback(service, answer);
  store_answer(service, std::move(answer));
  notify_waiters(service);
}

void SrvResolver::store_answer(CachedService& service, DnsAnswer answer) {
  const std::int64_t now_ms = loop_.now_ms();
  KnownAddresses* const known = options_.known_addresses;
  if (answer.kind == DnsAnswer::Kind::kFound) {
    const std::int64_t ttl_ms = std::max(std::min(answer.ttl_ms, options_.max_ttl_ms), options_.min_ttl_ms);
    service.records = std::move(answer.services);
    service.found_as = service.full_names[service.name_index];
    service.good_until_ms = service.refresh_at_ms = now_ms + ttl_ms;
    service.gone_until_ms = 0;
    if (known != nullptr)
      known->store(service.name, {{}, service.found_as, loop_.wall_ms() + ttl_ms, service.records});
    return service.failure.clear();
  }
  if (answer.kind == DnsAnswer::Kind::kNone && known != nullptr) known->forget(service.name);
  if (answer.kind == DnsAnswer::Kind::kNone && service.gone_until_ms == 0)
    service.gone_until_ms = now_ms + Resolver::kMaxStaleAfterNegativeMs;
  service.failure = std::move(answer.error_text);
  service.refresh_at_ms = now_ms + Resolver::kFailureTtlMs;
  if (!has_usable_records(service)) service.records.clear();
}

void SrvResolver::notify_lookup_callback(const CachedService& service, const DnsAnswer& answer) const {
  using End = Resolver::LookupOutcome::Status;
  Resolver::LookupOutcome lookup;
  lookup.name = service.name;
  lookup.now_ms = loop_.now_ms();
  if (answer.kind != DnsAnswer::Kind::kFound) {
    lookup.end = answer.kind == DnsAnswer::Kind::kNone ? End::kNoSuchName
                 : answer.was_refused                  ? End::kRefused
                                                       : End::kTimedOut;
    lookup.why = answer.error_text;
    if (has_usable_records(service))
      lookup.out_of_date_ms = std::max<std::int64_t>(lookup.now_ms - service.good_until_ms, 0);
  }
  options_.on_lookup(lookup);
}

void SrvResolver::notify_waiters(CachedService& service) {
  for (Lookup* const lookup : std::exchange(service.waiting, {})) lookup->accept_records(service);
}

}  // namespace meridian

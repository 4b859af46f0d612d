#include "control-plane/store/etcd_store.h"

#include <algorithm>

#include "lib/wire/json_object_reader.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

// Number of log entries that always fit in one response: even at maximum size, they stay below gRPC's default
// message limit of 4 MiB.
constexpr std::size_t kSafeReadBatchSize = 30;
constexpr std::size_t kWantedAnswerBytes = 1 << 20;
// Timeout multiplier for reads, because returning many entries takes longer than other requests.
constexpr std::int64_t kReadAttempts = 4;
// An append gets one more attempt timeout for each this many bytes. With a fixed timeout, every attempt of a
// large append would fail on a busy or distant server.
constexpr std::size_t kAppendBytesPerTimeout = std::size_t{128} * 1024;
constexpr std::int64_t kAlarmsMs = 2000;
constexpr std::string_view kNoSpace = "etcd has raised the alarm NOSPACE";

Failure damaged(const std::string& what) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "the log in etcd is damaged: " + what);
}

// Appends a missing trailing slash, so that the prefixes "/a" and "/a/" refer to the same log.
EtcdOptions with_trailing_slash(EtcdOptions options) {
  if (!options.prefix.ends_with('/')) options.prefix += '/';
  return options;
}

using Found = std::vector<etcd::KeyValue>;

// Parses the results of the range requests for the "head" and "first" keys.
Result<LogHead> parse_head(const Found& head, const Found& first) {
  LogHead at;
  if (!head.empty()) {
    const std::string_view value = head[0].value;
    const std::size_t space = value.find(' ');
    const auto seq = wire::parse_number(value.substr(0, space));
    const auto epoch =
        space == std::string_view::npos ? std::nullopt : wire::parse_number(value.substr(space + 1));
    if (!seq || !epoch)
      return damaged("the key 'head' has the value '" + std::string(value.substr(0, 64)) + "'");
    at.seq = *seq;
    at.epoch = *epoch;
  }
  if (!first.empty()) {
    const auto number = wire::parse_number(first[0].value);
    if (!number || *number == 0) return damaged("the key 'first' is not a number above 0");
    at.first = *number;
  }
  return at;
}

Result<std::vector<LogEntry>> parse_entries(const Found& found, std::uint64_t after) {
  std::vector<LogEntry> entries;
  for (const etcd::KeyValue& kv : found) {
    Result<LogEntry> entry = parse_log_entry(kv.value);
    if (!entry || entry->seq != after + 1)
      return damaged("entry " + std::to_string(after + 1) + " is missing");
    after = entry->seq;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace

EtcdStore::EtcdStore(EventLoop& loop, Resolver& resolver, const EtcdOptions& options)
    : options_(with_trailing_slash(options)),
      client_(loop, resolver, options_),
      read_batch_size_(kSafeReadBatchSize),
      quota_timer_(loop, [this] { poll_quota_alarm(); }) {
  quota_timer_.arm(kAlarmsMs);
}

// Queries any one etcd member, because each member knows the alarms of the whole cluster.
void EtcdStore::poll_quota_alarm() {
  client_.send_request("/v3/maintenance/status", "{}", [this](const Result<wire::Json>& status) {
    quota_timer_.arm(kAlarmsMs);
    if (!status) return;
    full_.clear();
    const wire::Json* const errors = status->find("errors");
    for (std::size_t i = 0; errors != nullptr && i < errors->items().size(); ++i) {
      if (errors->items()[i].text().find("NOSPACE") != std::string::npos) full_ = kNoSpace;
    }
  });
}

std::string EtcdStore::description() const {
  std::string text = "etcd";
  for (const http::ServerEndpoint& server : options_.endpoints) text += " " + server.authority();
  return text + " " + options_.prefix;
}

std::string EtcdStore::format_head_value(std::uint64_t seq, std::uint64_t epoch) {
  return std::to_string(seq) + " " + std::to_string(epoch);
}

std::string EtcdStore::make_log_head_unchanged_condition(const LogHead& head) const {
  if (head.seq == 0 && head.epoch == 0) return etcd::make_key_absent_condition(prefixed_key("head"));
  return etcd::make_value_equals_condition(prefixed_key("head"), format_head_value(head.seq, head.epoch));
}

void EtcdStore::run_transaction(std::string body, std::int64_t attempt_ms, TransactionCallback done) {
  client_.send_request("/v3/kv/txn", std::move(body), attempt_ms,
                       [done = std::move(done)](Result<wire::Json> json) {
                         if (!json) return done(Failure(json.error()));
                         done(etcd::parse_transaction_response(*json));
                       });
}

void EtcdStore::append(const LogHead& after, std::vector<LogEntry> entries,
                       std::function<void(AppendResult)> done) {
  std::vector<std::string> changes;
  std::string first_line;
  for (const LogEntry& entry : entries) {
    std::string line = serialize(entry);
    changes.push_back(etcd::make_put_operation(log_entry_key(entry.seq), line));
    if (first_line.empty()) first_line = std::move(line);
  }
  const std::uint64_t last = after.seq + entries.size();
  changes.push_back(etcd::make_put_operation(prefixed_key("head"), format_head_value(last, after.epoch)));
  changes.push_back(etcd::make_get_operation(prefixed_key("first")));
  const std::vector<std::string> what_is_there = {etcd::make_get_operation(prefixed_key("head")),
                                                  etcd::make_get_operation(prefixed_key("first")),
                                                  etcd::make_get_operation(log_entry_key(after.seq + 1))};
  const auto settle = [after, last, first_line](const etcd::TransactionResponse& answer) -> AppendResult {
    const std::size_t least = answer.succeeded ? 1 : 3;
    if (answer.results.size() < least)
      return {AppendStatus::kUnavailable, {}, "etcd's answer to a transaction is incomplete"};
    if (answer.succeeded) {
      const Result<LogHead> first = parse_head({}, answer.results.back());
      return {AppendStatus::kAppended, {last, after.epoch, first ? first->first : after.first}, ""};
    }
    const Result<LogHead> head = parse_head(answer.results[0], answer.results[1]);
    if (!head) return {AppendStatus::kUnavailable, {}, head.error().context};
    // If the log already has our first entry, an earlier attempt of this append succeeded and only its
    // response was lost.
    const Found& there = answer.results[2];
    if (!there.empty() && there[0].value == first_line)
      return {AppendStatus::kAppended, {last, after.epoch, head->first}, ""};
    return {head->epoch == after.epoch ? AppendStatus::kConflict : AppendStatus::kFenced, *head, ""};
  };
  // The append that exhausts the quota may be committed despite the error response, so check the log.
  const auto settle_full = [after, settle](etcd::TransactionResponse there,
                                           const std::string& why) -> AppendResult {
    there.succeeded = false;
    AppendResult found = settle(there);
    const bool is_unchanged = found.status == AppendStatus::kConflict && found.head.seq == after.seq;
    return is_unchanged ? AppendResult{AppendStatus::kFull, {}, why} : found;
  };
  std::string body =
      etcd::make_transaction_request_body({make_log_head_unchanged_condition(after)}, changes, what_is_there);
  const auto timeouts = static_cast<std::int64_t>(1 + body.size() / kAppendBytesPerTimeout);
  run_transaction(
      std::move(body), options_.attempt_ms * timeouts,
      [this, settle, settle_full, lookup_body = etcd::make_transaction_request_body({}, what_is_there),
       done = std::move(done)](const Result<etcd::TransactionResponse>& answer) {
        if (answer) return done(settle(*answer));
        const std::string why = answer.error().context;
        if (answer.error().code != ErrorCode::kTooLarge) return done({AppendStatus::kUnavailable, {}, why});
        full_ = kNoSpace;
        run_transaction(lookup_body, [settle_full, why, done](Result<etcd::TransactionResponse> there) {
          done(there ? settle_full(*std::move(there), why)
                     : AppendResult{AppendStatus::kUnavailable, {}, why});
        });
      });
}

void EtcdStore::read_entries_after(std::uint64_t after, std::size_t max_entries, ReadConsistency freshness,
                                   Done<std::vector<LogEntry>> done) {
  const std::size_t count = std::min(max_entries, read_batch_size_);
  if (count <= kSafeReadBatchSize) return read_batch(after, count, freshness, std::move(done));
  read_batch(after, count, freshness,
             [this, after, freshness, done = std::move(done)](Result<std::vector<LogEntry>> entries) mutable {
               if (entries || entries.error().code == ErrorCode::kNotFound) return done(std::move(entries));
               // The response may have been too large, so retry with fewer entries.
               read_batch_size_ = kSafeReadBatchSize;
               read_batch(after, kSafeReadBatchSize, freshness, std::move(done));
             });
}

void EtcdStore::read_batch(std::uint64_t after, std::size_t max_entries, ReadConsistency freshness,
                           Done<std::vector<LogEntry>> done) {
  const bool is_local = freshness == ReadConsistency::kLocal;
  // End the key range after `max_entries` keys rather than at the end of the log. etcd counts all keys in the
  // range, even if a limit is set.
  const std::string begin = after == UINT64_MAX ? log_entry_key(after) : log_entry_key(after + 1);
  const bool is_near_end = after >= UINT64_MAX - max_entries;
  const std::string end =
      is_near_end ? etcd::prefix_range_end(prefixed_key("log/")) : log_entry_key(after + max_entries + 1);
  std::string body = etcd::make_transaction_request_body(
      {}, {etcd::make_get_operation(prefixed_key("first"), is_local),
           etcd::make_range_operation(begin, end, max_entries, is_local)});
  run_transaction(
      std::move(body), options_.attempt_ms * kReadAttempts,
      [this, after, done = std::move(done)](Result<etcd::TransactionResponse> answer) {
        if (!answer) return done(Failure(answer.error()));
        if (answer->results.size() != 2) return done(damaged("etcd's answer is incomplete"));
        std::size_t bytes = 1;
        for (const etcd::KeyValue& each : answer->results[1]) bytes += each.value.size();
        read_batch_size_ =
            std::clamp(kWantedAnswerBytes * answer->results[1].size() / bytes, kSafeReadBatchSize, kMaxRead);
        const Result<LogHead> first = parse_head({}, answer->results[0]);
        if (!first) return done(Failure(first.error()));
        if (after < first->first - 1) {
          return done(fail(ErrorCode::kNotFound, ErrorSource::kClient,
                           "entries up to " + std::to_string(first->first - 1) + " have been compacted"));
        }
        done(parse_entries(answer->results[1], after));
      });
}

void EtcdStore::read_log_head(ReadConsistency freshness, Done<LogHead> done) {
  const bool is_local = freshness == ReadConsistency::kLocal;
  run_transaction(
      etcd::make_transaction_request_body({}, {etcd::make_get_operation(prefixed_key("head"), is_local),
                                               etcd::make_get_operation(prefixed_key("first"), is_local)}),
      [done = std::move(done)](Result<etcd::TransactionResponse> answer) {
        if (!answer) return done(Failure(answer.error()));
        if (answer->results.size() != 2) return done(damaged("etcd's answer is incomplete"));
        done(parse_head(answer->results[0], answer->results[1]));
      });
}

void EtcdStore::set_change_callback(std::function<void()> changed) {
  client_.watch(prefixed_key("head"), std::move(changed));
}

// Acquires leadership: obtains an etcd lease, then attaches it to the "lease" key, which only one node can
// hold.
class EtcdStore::LeaseAcquisition {
 public:
  LeaseAcquisition(EtcdStore& store, std::string node, Done<Lease> done)
      : store_(store), node_(std::move(node)), done_(std::move(done)) {}

  // Checks the current holder first with a cheap local read, because waiting nodes poll repeatedly.
  static void begin(const std::shared_ptr<LeaseAcquisition>& self) {
    EtcdStore& store = self->store_;
    store.run_transaction(etcd::make_transaction_request_body(
                              {}, {etcd::make_get_operation(store.prefixed_key("lease"), true)}),
                          [self](Result<etcd::TransactionResponse> answer) {
                            if (!answer) return self->done_(Failure(answer.error()));
                            if (answer->results.size() == 1 && !answer->results[0].empty())
                              return self->done_(held_by(answer->results[0][0].value));
                            grant(self);
                          });
  }

 private:
  static constexpr int kMaxTries = 16;

  static Failure held_by(const std::string& holder) {
    return fail(ErrorCode::kRefused, ErrorSource::kOperator, "the lease is held by " + holder);
  }
  static void grant(const std::shared_ptr<LeaseAcquisition>& self) {
    std::string body;
    const std::int64_t seconds = (self->store_.options_.lease_ms + 999) / 1000;
    wire::JsonWriter(body).begin_object().key("TTL").string(std::to_string(seconds)).end_object();
    self->store_.client_.send_request("/v3/lease/grant", std::move(body), [self](Result<wire::Json> json) {
      if (!json) return self->done_(Failure(json.error()));
      const Result<std::uint64_t> id = etcd::parse_json_integer_member(*json, "ID");
      if (!id) return self->done_(Failure(id.error()));
      self->lease_.id = *id;
      read_head(self);
    });
  }
  static void read_head(const std::shared_ptr<LeaseAcquisition>& self) {
    self->store_.read_log_head(ReadConsistency::kLatest, [self](Result<LogHead> head) {
      if (!head) return self->give_up(head.error());
      claim_lease_key(self, *head);
    });
  }
  static void claim_lease_key(const std::shared_ptr<LeaseAcquisition>& self, const LogHead& head) {
    EtcdStore& store = self->store_;
    self->lease_.epoch = head.epoch + 1;
    self->lease_.node = self->node_;
    std::string body = etcd::make_transaction_request_body(
        {etcd::make_key_absent_condition(store.prefixed_key("lease")),
         store.make_log_head_unchanged_condition(head)},
        {etcd::make_put_operation(store.prefixed_key("lease"), self->value(), self->lease_.id),
         etcd::make_put_operation(store.prefixed_key("head"), format_head_value(head.seq, head.epoch + 1))},
        {etcd::make_get_operation(store.prefixed_key("lease"))});
    store.run_transaction(std::move(body), [self](Result<etcd::TransactionResponse> answer) {
      if (!answer) return self->give_up(answer.error());
      const bool is_ours = answer->succeeded || (!answer->results.empty() && !answer->results[0].empty() &&
                                                 answer->results[0][0].value == self->value());
      if (is_ours) return self->done_(self->lease_);
      if (answer->results.empty() || answer->results[0].empty()) {
        // The lease is still free, but another node appended meanwhile, so retry with the new head.
        if (++self->tries_ < kMaxTries) return read_head(self);
        return self->give_up({ErrorCode::kUnavailable, ErrorSource::kOperator, true,
                              "the log changes too quickly to take the lease"});
      }
      self->give_up(held_by(answer->results[0][0].value).error());
    });
  }
  // Returns the value of the "lease" key. It includes the lease ID, so that a retry recognizes its own
  // earlier attempt if the response was lost.
  std::string value() const { return node_ + " " + std::to_string(lease_.id); }
  void give_up(const Error& why) {
    store_.release_lease(lease_, [](Result<void>) {});
    done_(Failure(why));
  }

  EtcdStore& store_;
  const std::string node_;
  const Done<Lease> done_;
  Lease lease_;
  int tries_ = 0;
};

void EtcdStore::acquire_lease(std::string node, Done<Lease> done) {
  LeaseAcquisition::begin(std::make_shared<LeaseAcquisition>(*this, std::move(node), std::move(done)));
}

void EtcdStore::renew_lease(const Lease& lease, Done<void> done) {
  std::string body;
  wire::JsonWriter(body).begin_object().key("ID").string(std::to_string(lease.id)).end_object();
  client_.send_request(
      "/v3/lease/keepalive", std::move(body), [done = std::move(done)](Result<wire::Json> json) {
        if (!json) return done(Failure(json.error()));
        const wire::Json* const result = json->find("result");
        const Result<std::uint64_t> ttl =
            result == nullptr ? Result<std::uint64_t>(0U) : etcd::parse_json_integer_member(*result, "TTL");
        if (ttl && *ttl > 0) return done({});
        done(fail(ErrorCode::kRefused, ErrorSource::kOperator, "the lease has expired"));
      });
}

void EtcdStore::release_lease(const Lease& lease, Done<void> done) {
  std::string body;
  wire::JsonWriter(body).begin_object().key("ID").string(std::to_string(lease.id)).end_object();
  client_.send_request("/v3/lease/revoke", std::move(body),
                       [done = std::move(done)](Result<wire::Json> json) {
                         // Treat an already expired lease as released.
                         if (json || json.error().code == ErrorCode::kIo) return done({});
                         done(Failure(json.error()));
                       });
}

}  // namespace meridian::control

#include "control-plane/store/etcd_store.h"

#include <algorithm>

#include "lib/wire/json_fields.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

// An answer has to stay below what gRPC hands on by default, 4 MiB: so many of the largest entries do.
constexpr std::size_t kSurelyReadAtOnce = 30;
constexpr std::size_t kWantedAnswerBytes = 1 << 20;
// A server may take longer to hand out many entries than to answer a question.
constexpr std::int64_t kReadAttempts = 4;
constexpr std::int64_t kAlarmsMs = 2000;
constexpr std::string_view kNoSpace = "etcd has raised the alarm NOSPACE";

Failure damaged(const std::string& what) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "the log in etcd is damaged: " + what);
}

// "/a" and "/a/" are the same place, whoever names it: a log that was moved to one of them is found in both.
EtcdOptions with_whole_prefix(EtcdOptions options) {
  if (!options.prefix.ends_with('/')) options.prefix += '/';
  return options;
}

using Found = std::vector<etcd::KeyValue>;

// head and first as two ranges found them.
Result<Head> parse_head(const Found& head, const Found& first) {
  Head at;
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

Result<std::vector<Entry>> parse_entries(const Found& found, std::uint64_t after) {
  std::vector<Entry> entries;
  for (const etcd::KeyValue& kv : found) {
    Result<Entry> entry = parse_entry(kv.value);
    if (!entry || entry->seq != after + 1)
      return damaged("entry " + std::to_string(after + 1) + " is missing");
    after = entry->seq;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

}  // namespace

EtcdStore::EtcdStore(EventLoop& loop, Resolver& resolver, const EtcdOptions& options)
    : options_(with_whole_prefix(options)),
      client_(loop, resolver, options_),
      read_at_once_(kSurelyReadAtOnce),
      room_(loop, [this] { look_for_room(); }) {
  room_.arm(kAlarmsMs);
}

// Each server knows the alarms of all.
void EtcdStore::look_for_room() {
  client_.ask("/v3/maintenance/status", "{}", [this](const Result<wire::Json>& status) {
    room_.arm(kAlarmsMs);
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
  for (const http::ClientServer& server : options_.endpoints) text += " " + server.authority();
  return text + " " + options_.prefix;
}

std::string EtcdStore::head_value(std::uint64_t seq, std::uint64_t epoch) {
  return std::to_string(seq) + " " + std::to_string(epoch);
}

std::string EtcdStore::head_is(const Head& head) const {
  if (head.seq == 0 && head.epoch == 0) return etcd::is_absent(key("head"));
  return etcd::value_is(key("head"), head_value(head.seq, head.epoch));
}

void EtcdStore::transact(std::string body, std::int64_t attempt_ms, OnAnswer done) {
  client_.ask("/v3/kv/txn", std::move(body), attempt_ms, [done = std::move(done)](Result<wire::Json> json) {
    if (!json) return done(Failure(json.error()));
    done(etcd::parse_transaction(*json));
  });
}

void EtcdStore::append(const Head& after, std::vector<Entry> entries, std::function<void(Appended)> done) {
  std::vector<std::string> changes;
  std::string first_line;
  for (const Entry& entry : entries) {
    std::string line = serialize(entry);
    changes.push_back(etcd::put(log_key(entry.seq), line));
    if (first_line.empty()) first_line = std::move(line);
  }
  const std::uint64_t last = after.seq + entries.size();
  changes.push_back(etcd::put(key("head"), head_value(last, after.epoch)));
  changes.push_back(etcd::get(key("first")));
  const std::vector<std::string> what_is_there = {etcd::get(key("head")), etcd::get(key("first")),
                                                  etcd::get(log_key(after.seq + 1))};
  const auto settle = [after, last, first_line](const etcd::TransactionAnswer& answer) -> Appended {
    const std::size_t least = answer.succeeded ? 1 : 3;
    if (answer.found.size() < least)
      return {AppendEnd::kUnavailable, {}, "etcd's answer to a transaction is incomplete"};
    if (answer.succeeded) {
      const Result<Head> first = parse_head({}, answer.found.back());
      return {AppendEnd::kAppended, {last, after.epoch, first ? first->first : after.first}, ""};
    }
    const Result<Head> head = parse_head(answer.found[0], answer.found[1]);
    if (!head) return {AppendEnd::kUnavailable, {}, head.error().context};
    // An earlier attempt of this very append has won, and its answer was lost.
    const Found& there = answer.found[2];
    if (!there.empty() && there[0].value == first_line)
      return {AppendEnd::kAppended, {last, after.epoch, head->first}, ""};
    return {head->epoch == after.epoch ? AppendEnd::kConflict : AppendEnd::kFenced, *head, ""};
  };
  // The quota may have ended with this very append, which is in the log then, whatever the answer was.
  const auto settle_full = [after, settle](etcd::TransactionAnswer there,
                                           const std::string& why) -> Appended {
    there.succeeded = false;
    Appended found = settle(there);
    const bool is_unchanged = found.end == AppendEnd::kConflict && found.head.seq == after.seq;
    return is_unchanged ? Appended{AppendEnd::kFull, {}, why} : found;
  };
  transact(etcd::transaction({head_is(after)}, changes, what_is_there),
           [this, settle, settle_full, look = etcd::transaction({}, what_is_there),
            done = std::move(done)](const Result<etcd::TransactionAnswer>& answer) {
             if (answer) return done(settle(*answer));
             const std::string why = answer.error().context;
             if (answer.error().code != ErrorCode::kTooLarge) return done({AppendEnd::kUnavailable, {}, why});
             full_ = kNoSpace;
             transact(look, [settle_full, why, done](Result<etcd::TransactionAnswer> there) {
               done(there ? settle_full(*std::move(there), why) : Appended{AppendEnd::kUnavailable, {}, why});
             });
           });
}

void EtcdStore::read(std::uint64_t after, std::size_t most, Freshness freshness,
                     Done<std::vector<Entry>> done) {
  const std::size_t count = std::min(most, read_at_once_);
  if (count <= kSurelyReadAtOnce) return read_some(after, count, freshness, std::move(done));
  read_some(after, count, freshness,
            [this, after, freshness, done = std::move(done)](Result<std::vector<Entry>> entries) mutable {
              if (entries || entries.error().code == ErrorCode::kNotFound) return done(std::move(entries));
              // Perhaps it was too much.
              read_at_once_ = kSurelyReadAtOnce;
              read_some(after, kSurelyReadAtOnce, freshness, std::move(done));
            });
}

void EtcdStore::read_some(std::uint64_t after, std::size_t most, Freshness freshness,
                          Done<std::vector<Entry>> done) {
  const bool is_local = freshness == Freshness::kLocal;
  // To a key and not to the end of the log: etcd counts all of a range, whatever is asked of it.
  const std::string begin = after == UINT64_MAX ? log_key(after) : log_key(after + 1);
  const bool is_near_end = after >= UINT64_MAX - most;
  const std::string end = is_near_end ? etcd::end_of(key("log/")) : log_key(after + most + 1);
  std::string body =
      etcd::transaction({}, {etcd::get(key("first"), is_local), etcd::range(begin, end, most, is_local)});
  transact(
      std::move(body), options_.attempt_ms * kReadAttempts,
      [this, after, done = std::move(done)](Result<etcd::TransactionAnswer> answer) {
        if (!answer) return done(Failure(answer.error()));
        if (answer->found.size() != 2) return done(damaged("etcd's answer is incomplete"));
        std::size_t bytes = 1;
        for (const etcd::KeyValue& each : answer->found[1]) bytes += each.value.size();
        read_at_once_ =
            std::clamp(kWantedAnswerBytes * answer->found[1].size() / bytes, kSurelyReadAtOnce, kMostRead);
        const Result<Head> first = parse_head({}, answer->found[0]);
        if (!first) return done(Failure(first.error()));
        if (after < first->first - 1) {
          return done(fail(ErrorCode::kNotFound, ErrorSource::kClient,
                           "entries up to " + std::to_string(first->first - 1) + " have been compacted"));
        }
        done(parse_entries(answer->found[1], after));
      });
}

void EtcdStore::head(Freshness freshness, Done<Head> done) {
  const bool is_local = freshness == Freshness::kLocal;
  transact(etcd::transaction({}, {etcd::get(key("head"), is_local), etcd::get(key("first"), is_local)}),
           [done = std::move(done)](Result<etcd::TransactionAnswer> answer) {
             if (!answer) return done(Failure(answer.error()));
             if (answer->found.size() != 2) return done(damaged("etcd's answer is incomplete"));
             done(parse_head(answer->found[0], answer->found[1]));
           });
}

void EtcdStore::watch(std::function<void()> changed) { client_.watch(key("head"), std::move(changed)); }

// Takes a lease from etcd first, and then puts it on the key that only one can have.
class EtcdStore::Acquisition {
 public:
  Acquisition(EtcdStore& store, std::string node, Done<Lease> done)
      : store_(store), node_(std::move(node)), done_(std::move(done)) {}

  // Looks first, which costs the cluster nothing: whoever waits for the lease asks again and again.
  static void begin(const std::shared_ptr<Acquisition>& self) {
    EtcdStore& store = self->store_;
    store.transact(etcd::transaction({}, {etcd::get(store.key("lease"), true)}),
                   [self](Result<etcd::TransactionAnswer> answer) {
                     if (!answer) return self->done_(Failure(answer.error()));
                     if (answer->found.size() == 1 && !answer->found[0].empty())
                       return self->done_(held_by(answer->found[0][0].value));
                     grant(self);
                   });
  }

 private:
  static constexpr int kMostTries = 16;

  static Failure held_by(const std::string& holder) {
    return fail(ErrorCode::kRefused, ErrorSource::kOperator, "the lease is held by " + holder);
  }
  static void grant(const std::shared_ptr<Acquisition>& self) {
    std::string body;
    const std::int64_t seconds = (self->store_.options_.lease_ms + 999) / 1000;
    wire::JsonWriter(body).begin_object().key("TTL").string(std::to_string(seconds)).end_object();
    self->store_.client_.ask("/v3/lease/grant", std::move(body), [self](Result<wire::Json> json) {
      if (!json) return self->done_(Failure(json.error()));
      const Result<std::uint64_t> id = etcd::parse_number(*json, "ID");
      if (!id) return self->done_(Failure(id.error()));
      self->lease_.id = *id;
      look(self);
    });
  }
  static void look(const std::shared_ptr<Acquisition>& self) {
    self->store_.head(Freshness::kLatest, [self](Result<Head> head) {
      if (!head) return self->give_up(head.error());
      take(self, *head);
    });
  }
  static void take(const std::shared_ptr<Acquisition>& self, const Head& head) {
    EtcdStore& store = self->store_;
    self->lease_.epoch = head.epoch + 1;
    self->lease_.node = self->node_;
    std::string body = etcd::transaction({etcd::is_absent(store.key("lease")), store.head_is(head)},
                                         {etcd::put(store.key("lease"), self->value(), self->lease_.id),
                                          etcd::put(store.key("head"), head_value(head.seq, head.epoch + 1))},
                                         {etcd::get(store.key("lease"))});
    store.transact(std::move(body), [self](Result<etcd::TransactionAnswer> answer) {
      if (!answer) return self->give_up(answer.error());
      const bool is_ours = answer->succeeded || (!answer->found.empty() && !answer->found[0].empty() &&
                                                 answer->found[0][0].value == self->value());
      if (is_ours) return self->done_(self->lease_);
      if (answer->found.empty() || answer->found[0].empty()) {
        // Only the head has moved: somebody has appended meanwhile.
        if (++self->tries_ < kMostTries) return look(self);
        return self->give_up({ErrorCode::kUnavailable, ErrorSource::kOperator, true,
                              "the log changes too quickly to take the lease"});
      }
      self->give_up(held_by(answer->found[0][0].value).error());
    });
  }
  // With the lease's number, so that an attempt whose answer was lost is known again.
  std::string value() const { return node_ + " " + std::to_string(lease_.id); }
  void give_up(const Error& why) {
    store_.release(lease_, [](Result<void>) {});
    done_(Failure(why));
  }

  EtcdStore& store_;
  const std::string node_;
  const Done<Lease> done_;
  Lease lease_;
  int tries_ = 0;
};

void EtcdStore::acquire(std::string node, Done<Lease> done) {
  Acquisition::begin(std::make_shared<Acquisition>(*this, std::move(node), std::move(done)));
}

void EtcdStore::keep(const Lease& lease, Done<void> done) {
  std::string body;
  wire::JsonWriter(body).begin_object().key("ID").string(std::to_string(lease.id)).end_object();
  client_.ask("/v3/lease/keepalive", std::move(body), [done = std::move(done)](Result<wire::Json> json) {
    if (!json) return done(Failure(json.error()));
    const wire::Json* const result = json->find("result");
    const Result<std::uint64_t> ttl =
        result == nullptr ? Result<std::uint64_t>(0U) : etcd::parse_number(*result, "TTL");
    if (ttl && *ttl > 0) return done({});
    done(fail(ErrorCode::kRefused, ErrorSource::kOperator, "the lease has expired"));
  });
}

void EtcdStore::release(const Lease& lease, Done<void> done) {
  std::string body;
  wire::JsonWriter(body).begin_object().key("ID").string(std::to_string(lease.id)).end_object();
  client_.ask("/v3/lease/revoke", std::move(body), [done = std::move(done)](Result<wire::Json> json) {
    // One that has ended already is as good.
    if (json || json.error().code == ErrorCode::kIo) return done({});
    done(Failure(json.error()));
  });
}

}  // namespace meridian::control

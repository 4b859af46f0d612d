#include "tests/sim/etcd.h"

#include <algorithm>

#include "lib/base/check.h"

namespace meridian::sim {

using control::AppendResult;
using control::AppendStatus;
using control::Lease;
using control::LogEntry;
using control::LogHead;
using control::LogSnapshot;
using control::ReadConsistency;

// --- the servers

void Etcd::change(const std::function<void(Contents&)>& how) {
  how(contents_);
  ++contents_.revision;
  for (std::size_t i = 0; i < kServers; ++i) {
    // Each server learns of it in its order; one now and then much later than the others.
    const std::int64_t lag_us = dice_.one_in(20) ? dice_.between(0, 1'500'000) : dice_.between(0, 3000);
    const std::int64_t at_us = std::max(world_.now_us() + lag_us, last_change_us_[i]);
    last_change_us_[i] = at_us;
    world_.after(at_us - world_.now_us(), [this, i, how, life = life_] {
      if (life != life_) return;
      how(servers_[i]);
      ++servers_[i].revision;
    });
  }
  for (SimStore* watcher : watchers_) watcher->tell();
}

AppendResult Etcd::append(const LogHead& after, const std::vector<LogEntry>& entries) {
  if (after.epoch != contents_.head.epoch) return {AppendStatus::kFenced, contents_.head, ""};
  if (after.seq != contents_.head.seq) return {AppendStatus::kConflict, contents_.head, ""};
  CHECK(!entries.empty() && entries.size() <= control::LogStore::kMaxAppend);
  all_.insert(all_.end(), entries.begin(), entries.end());
  committed_us_.resize(all_.size(), world_.now_us());
  change([entries](Contents& contents) {
    contents.entries.insert(contents.entries.end(), entries.begin(), entries.end());
    contents.head.seq += entries.size();
  });
  return {AppendStatus::kAppended, contents_.head, ""};
}

void Etcd::compact(const LogSnapshot& base) {
  if (base.seq < contents_.head.first || base.seq > contents_.head.seq) return;
  change([base](Contents& contents) {
    contents.base = base;
    contents.head.first = base.seq + 1;
    while (!contents.entries.empty() && contents.entries.front().seq <= base.seq)
      contents.entries.pop_front();
  });
}

bool Etcd::restore(const std::optional<LogSnapshot>& base, std::uint64_t epoch) {
  if (contents_.head != LogHead()) return false;
  change([base, epoch](Contents& contents) {
    contents.base = base;
    contents.head.seq = base ? base->seq : 0;
    contents.head.first = contents.head.seq + 1;
    contents.head.epoch = epoch;
  });
  return true;
}

void Etcd::put_back(const Contents& backup) {
  ++life_;
  contents_ = backup;
  servers_.fill(backup);
  all_.resize(backup.head.seq);
  committed_us_.resize(backup.head.seq);
  std::erase_if(grants_, [&](const Grant& grant) { return grant.epoch > backup.head.epoch; });
  end_lease();
}

void Etcd::look_at_lease() {
  if (!grants_.empty() && lease_until_us_ <= world_.now_us()) end_lease();
}

void Etcd::end_lease() {
  if (!grants_.empty() && grants_.back().over_us == INT64_MAX) grants_.back().over_us = world_.now_us();
}

std::optional<Lease> Etcd::acquire(const std::string& node) {
  look_at_lease();
  if (!grants_.empty() && grants_.back().over_us == INT64_MAX) return std::nullopt;
  change([](Contents& contents) { ++contents.head.epoch; });
  lease_until_us_ = world_.now_us() + kLeaseMs * 1000;
  grants_.push_back({contents_.head.epoch, node, world_.now_us(), INT64_MAX});
  world_.tell("etcd: " + node + " leads with epoch " + std::to_string(contents_.head.epoch));
  return Lease{contents_.head.epoch, contents_.head.epoch, node};
}

bool Etcd::keep(const Lease& lease) {
  look_at_lease();
  const bool holds =
      !grants_.empty() && grants_.back().epoch == lease.epoch && grants_.back().over_us == INT64_MAX;
  if (holds) lease_until_us_ = world_.now_us() + kLeaseMs * 1000;
  return holds;
}

void Etcd::release(const Lease& lease) {
  look_at_lease();
  if (!grants_.empty() && grants_.back().epoch == lease.epoch) end_lease();
}

// --- a client

SimStore::SimStore(EventLoop& loop, Machine& machine, Etcd& etcd, const Faults& faults)
    : loop_(loop),
      machine_(machine),
      etcd_(etcd),
      faults_(faults),
      dice_(machine.dice().next_u64(), "store") {
  etcd_.add(*this);
}

SimStore::~SimStore() {
  *here_ = false;
  etcd_.remove(*this);
}

void SimStore::tell() {
  if (is_cut_off_ || falls(faults_.lose_answer_percent)) return;
  World& world = machine_.world();
  for (int times = dice_.one_in(10) ? 2 : 1; times > 0; --times) {
    world.after(dice_.between(300, 6000), [this, here = here_] {
      if (!*here) return;
      loop_.post([this, here] {
        if (*here && changed_) changed_();
      });
    });
  }
}

template <class T>
void SimStore::ask(bool needs_quorum, std::function<T()> work, T lost, std::function<void(T)> done) {
  World& world = machine_.world();
  struct Asked {
    bool is_answered = false;
    std::function<void(T)> done;
  };
  auto asked = std::make_shared<Asked>();
  asked->done = std::move(done);
  const auto answer = [this, here = here_, asked](T what) {
    if (!*here || asked->is_answered) return;
    asked->is_answered = true;
    loop_.post([here, asked, what = std::make_shared<T>(std::move(what))] {
      if (*here) asked->done(std::move(*what));
    });
  };
  auto kept = std::make_shared<T>(std::move(lost));
  world.after(kBudgetMs * 1000, [answer, kept] { answer(*kept); });
  if (is_cut_off_ || falls(faults_.lose_request_percent)) return;
  const bool is_late = falls(faults_.late_percent);
  const std::int64_t there_us = is_late ? dice_.between(300'000, 2'000'000) : dice_.between(200, 2500);
  const std::int64_t back_us = dice_.between(200, 2500);
  const bool is_lost = falls(faults_.lose_answer_percent);
  // What has been sent is done, whatever has become of its sender.
  world.after(there_us, [&etcd = etcd_, here = here_, &world, needs_quorum, work = std::move(work), answer,
                         back_us, is_lost, life = etcd_.life()] {
    if (life != etcd.life() || (needs_quorum && !etcd.has_quorum())) return;
    auto what = std::make_shared<T>(work());
    if (is_lost || !*here) return;
    world.after(back_us, [answer, what] { answer(std::move(*what)); });
  });
}

const Etcd::Contents& SimStore::contents(ReadConsistency freshness) const {
  return freshness == ReadConsistency::kLatest
             ? etcd_.leader()
             : etcd_.server(static_cast<std::size_t>(machine_.name().back()));
}

void SimStore::append(const LogHead& after, std::vector<LogEntry> entries,
                      std::function<void(AppendResult)> done) {
  ask<AppendResult>(
      true, [&etcd = etcd_, after, entries = std::move(entries)] { return etcd.append(after, entries); },
      AppendResult{AppendStatus::kUnavailable, {}, "no answer in time"}, std::move(done));
}

void SimStore::read_entries_after(std::uint64_t after, std::size_t most, ReadConsistency freshness,
                                  Done<std::vector<LogEntry>> done) {
  ask<Result<std::vector<LogEntry>>>(
      freshness == ReadConsistency::kLatest,
      [&source = contents(freshness), after, most]() -> Result<std::vector<LogEntry>> {
        if (after < source.head.first - 1)
          return fail(ErrorCode::kNotFound, ErrorSource::kClient, "compacted");
        std::vector<LogEntry> found;
        for (const LogEntry& entry : source.entries) {
          if (entry.seq > after && found.size() < std::min(most, kMaxRead)) found.push_back(entry);
        }
        return found;
      },
      no_answer<std::vector<LogEntry>>(), std::move(done));
}

void SimStore::read_log_head(ReadConsistency freshness, Done<LogHead> done) {
  ask<Result<LogHead>>(
      freshness == ReadConsistency::kLatest,
      [&source = contents(freshness)]() -> Result<LogHead> { return source.head; }, no_answer<LogHead>(),
      std::move(done));
}

void SimStore::compact(LogSnapshot base, Done<void> done) {
  ask<Result<void>>(
      true,
      [&etcd = etcd_, base = std::move(base)]() -> Result<void> {
        etcd.compact(base);
        return {};
      },
      no_answer<void>(), std::move(done));
}

void SimStore::load_snapshot(ReadConsistency freshness, Done<std::optional<LogSnapshot>> done) {
  ask<Result<std::optional<LogSnapshot>>>(
      freshness == ReadConsistency::kLatest,
      [&source = contents(freshness)]() -> Result<std::optional<LogSnapshot>> { return source.base; },
      no_answer<std::optional<LogSnapshot>>(), std::move(done));
}

void SimStore::initialize_for_import(std::optional<LogSnapshot> base, std::uint64_t epoch,
                                     Done<LogHead> done) {
  ask<Result<LogHead>>(
      true,
      [&etcd = etcd_, base = std::move(base), epoch]() -> Result<LogHead> {
        if (!etcd.restore(base, epoch)) return fail(ErrorCode::kRefused, ErrorSource::kOperator, "not empty");
        return etcd.leader().head;
      },
      no_answer<LogHead>(), std::move(done));
}

void SimStore::acquire_lease(std::string node, Done<Lease> done) {
  ask<Result<Lease>>(
      true,
      [&etcd = etcd_, node = std::move(node)]() -> Result<Lease> {
        std::optional<Lease> lease = etcd.acquire(node);
        if (!lease) return fail(ErrorCode::kRefused, ErrorSource::kOperator, "held");
        return *lease;
      },
      no_answer<Lease>(), std::move(done));
}

void SimStore::renew_lease(const Lease& lease, Done<void> done) {
  ask<Result<void>>(
      true,
      [&etcd = etcd_, lease]() -> Result<void> {
        if (!etcd.keep(lease)) return fail(ErrorCode::kRefused, ErrorSource::kOperator, "lost");
        return {};
      },
      no_answer<void>(), std::move(done));
}

void SimStore::release_lease(const Lease& lease, Done<void> done) {
  ask<Result<void>>(
      true,
      [&etcd = etcd_, lease]() -> Result<void> {
        etcd.release(lease);
        return {};
      },
      no_answer<void>(), std::move(done));
}

}  // namespace meridian::sim

#include "edge/control/control_state.h"

#include <algorithm>

#include "edge/control/journal_records.h"

namespace meridian::edge {

wire::JsonLimits member_limits() {
  wire::JsonLimits limits;
  limits.bytes = wire::kMostEventBytes;
  limits.values = 4'000'000;
  return limits;
}

ControlState::ControlState(ssd::Disk& disk, Options options, PurgeSink& sink)
    : disk_(disk),
      options_(std::move(options)),
      sink_(sink),
      journal_(disk, options_.folder + "/journal"),
      recent_(options_.recent_bytes) {}

ControlState::~ControlState() = default;

std::optional<Position> ControlState::ask_from() const {
  if (is_fresh_ || is_suspect_) return std::nullopt;
  return follower_.position();
}

std::string ControlState::stream_query(bool wants_snapshot) const {
  if (is_fresh_) return {};
  const Position& at = follower_.position();
  std::string query = "?after=" + std::to_string(at.seq) + "&chain=" + wire::chain_text(at.chain) +
                      "&epoch=" + std::to_string(epoch()) + "&era=" + std::to_string(follower_.era());
  if (wants_snapshot || is_suspect_) query += "&snapshot=true";
  return query;
}

void ControlState::set_distrust() {
  const bool is_unknown = is_suspect_ || (is_fresh_ && options_.has_lasting_tiers);
  distrusts_ = is_guest_ || is_unknown;
  sink_.distrust(distrusts_);
}

void ControlState::add(std::uint64_t seq, std::int64_t time_ms, std::string_view payload,
                       std::vector<SeqPurge>& to) {
  ReadablePurge read = read_purge(payload);
  const bool is_listed = std::any_of(widened_.begin(), widened_.end(),
                                     [&](const wire::WidenedPurge& widened) { return widened.seq == seq; });
  if (read.widened && !is_listed) {
    ++counts_.widened;
    if (widened_.size() == wire::kMostWidened) widened_.erase(widened_.begin());
    widened_.push_back({seq, std::move(read.widened->to), std::move(read.widened->why)});
  }
  to.push_back({seq, std::move(read.purge), time_ms / 1000, wire::is_purge_summary(time_ms, payload)});
}

void ControlState::forget_widened(std::uint64_t up_to_seq) {
  std::erase_if(widened_, [&](const wire::WidenedPurge& widened) { return widened.seq <= up_to_seq; });
}

// --- the folder

void ControlState::open() {
  try_to_own();
  if (!owns()) load();
}

bool ControlState::try_to_own() {
  if (owns()) return false;
  auto lock = disk_.open(options_.folder + "/lock", {.alone = true});
  is_guest_ = !lock && lock.error().retryable;
  if (!lock) {
    note(Failure(lock.error()));
    set_distrust();
    return false;
  }
  lock_ = *std::move(lock);
  trouble_.clear();
  load();
  return true;
}

void ControlState::let_go() {
  is_guest_ = true;
  set_distrust();
  if (!owns()) return;
  journal_.close();
  lock_.reset();
}

// The state of reading the records.
struct ControlState::Loading {
  std::size_t taken = 0;
  bool is_damaged = false;
  Follower follower;
  bool is_suspect = false;
  std::vector<SeqPurge> purges;
  ControlSubscriber::Members members;
  std::vector<wire::Event> deltas;

  bool take(ControlState& state, Journal::Kind kind, std::string_view text);
  bool take_event(ControlState& state, Journal::Kind kind, std::string_view text);
};

bool ControlState::Loading::take_event(ControlState& state, Journal::Kind kind, std::string_view text) {
  Result<wire::Event> event = wire::parse_event(text);
  if (!event) return false;
  if (kind == Journal::Kind::kPosition) {
    const Position at{event->seq, event->chain};
    if (!(at == follower.position())) state.recent_.restart(at);
    follower.restore(event->epoch, at);
    return true;
  }
  if (kind == Journal::Kind::kDelta) {
    if (follower.decide(*event, nullptr, false) != Follows::kNext) return false;
    follower.accept(*event);
    if (event->kind == "purge") state.add(event->seq, event->time_ms, event->body, purges);
    state.recent_.add(*event);
  }
  if (event->kind != "purge") deltas.push_back(*std::move(event));
  return true;
}

bool ControlState::Loading::take(ControlState& state, Journal::Kind kind, std::string_view text) {
  switch (kind) {
    case Journal::Kind::kFloor: {
      const auto floor = parse_floor(text);
      if (floor) follower.restore_floor(floor->era, floor->floor, floor->forgotten);
      return floor.has_value();
    }
    case Journal::Kind::kMember: {
      auto member = parse_member(text);
      if (!member) return false;
      members.push_back(*std::move(member));
      return true;
    }
    case Journal::Kind::kPurge: {
      const auto purge = parse_purge_record(text);
      if (!purge) return false;
      follower.restore_purge(purge->seq, purge->payload);
      state.add(purge->seq, purge->time_ms, purge->payload, purges);
      return true;
    }
    case Journal::Kind::kSuspect:
      is_suspect = true;
      return true;
    case Journal::Kind::kChange:
    case Journal::Kind::kPosition:
    case Journal::Kind::kDelta:
      return take_event(state, kind, text);
  }
  return false;
}

void ControlState::load() {
  Loading loading;
  recent_.restart({});
  salvaged_.clear();
  const auto condition = journal_.open([&](Journal::Kind kind, std::string_view text) {
    if (loading.is_damaged) return;
    loading.is_damaged = !loading.take(*this, kind, text);
    if (!loading.is_damaged) ++loading.taken;
  });
  if (!condition) note(Failure(condition.error()));
  // A journal that another process is writing to may end anywhere.
  const bool is_damaged =
      !condition || ((loading.is_damaged || *condition == Journal::Condition::kDamaged) && !is_guest_);
  is_suspect_ = loading.is_suspect || is_damaged;
  is_fresh_ = loading.follower.position().seq == 0;
  is_ahead_ = !condition.has_value();
  follower_ = std::move(loading.follower);
  durable_ = follower_.position();
  durable_epoch_ = follower_.epoch();
  if (is_damaged) salvage(loading.taken);
  // From here on, only events that are on the disk itself are acknowledged, not events in the page cache.
  is_doubted_ = owns() && !is_fresh_ && !(is_damaged ? save({}) : note(journal_.renew()));
  // First what makes more stale, then what says that all is known: where a journal is taken over, this edge
  // serves already.
  sink_.raise_floor(follower_.floor());
  put_in_force(std::move(loading.purges), durable_.seq);
  set_distrust();
  if (is_fresh_) return;
  for (ControlSubscriber* const subscriber : subscribers_) {
    subscriber->on_members(durable_.seq, loading.members, false);
    for (const wire::Event& delta : loading.deltas) subscriber->on_change(delta);
  }
}

// The first records, with a word that more is missing, take the journal's place when it is next written to.
void ControlState::salvage(std::size_t count) {
  ++counts_.damaged;
  salvaged_.push_back({Journal::Kind::kSuspect, "{}"});
  if (!journal_.is_open()) return;
  std::size_t taken = 0;
  const auto was_read = journal_.read([&](Journal::Kind kind, std::string_view text) {
    if (taken++ < count) salvaged_.push_back({kind, std::string(text)});
  });
  if (!was_read) note(Failure(was_read.error()));
}

// --- taking events

ControlState::Taken ControlState::take(std::span<const wire::Event> events, bool is_answer) {
  Taken taken;
  Batch batch;
  for (std::size_t i = 0; i < events.size() && taken.was_all; ++i) {
    const wire::Event& event = events[i];
    std::optional<StreamSnapshot> snapshot;
    if (event.type == wire::Event::Type::kSnapshot) {
      if (Result<StreamSnapshot> read = parse_snapshot(event.seq, event.body)) snapshot = *std::move(read);
    }
    taken.follows = follower_.decide(event, snapshot ? &*snapshot : nullptr, is_answer && i == 0);
    switch (taken.follows) {
      case Follows::kNext:
        follower_.accept(event);
        batch.records.push_back({Journal::Kind::kDelta, serialize(event)});
        batch.deltas.push_back(&event);
        break;
      case Follows::kKnown:
        if (event.type != wire::Event::Type::kHeartbeat || event.epoch <= follower_.epoch()) break;
        follower_.learn(event);
        batch.records.push_back({Journal::Kind::kPosition, serialize(event)});
        break;
      case Follows::kSnapshot:
      case Follows::kOtherHistory:
        commit(batch, taken);
        adopt(event, *snapshot, taken.follows == Follows::kOtherHistory, taken);
        break;
      default:
        taken.was_all = false;
    }
  }
  commit(batch, taken);
  return taken;
}

void ControlState::commit(Batch& batch, Taken& taken) {
  if (batch.records.empty()) return;
  const bool is_durable = save(batch.records);
  apply_deltas(batch.deltas);
  if (is_durable) is_saved();
  if (!batch.deltas.empty()) is_fresh_ = false;
  taken.applied += batch.deltas.size();
  batch = {};
  set_distrust();
  if (is_durable && journal_.bytes() > options_.journal_bytes &&
      journal_.appended_bytes() > options_.journal_bytes / 2)
    make_smaller();
}

// Only behind what was saved before: a journal has no gaps.
bool ControlState::save(const std::vector<Journal::Record>& records) {
  if (!owns() || is_ahead_) {
    is_ahead_ = true;
    return false;
  }
  if (salvaged_.empty()) return note(journal_.append(records));
  std::vector<Journal::Record> all = salvaged_;
  all.insert(all.end(), records.begin(), records.end());
  if (!note(journal_.replace(all))) return false;
  salvaged_.clear();
  return true;
}

bool ControlState::note(const Result<void>& written) {
  if (written) {
    trouble_.clear();
    return true;
  }
  is_ahead_ = true;
  ++counts_.failures;
  trouble_ = written.error().context;
  return false;
}

void ControlState::is_saved() {
  is_doubted_ = false;
  durable_ = follower_.position();
  durable_epoch_ = follower_.epoch();
}

bool ControlState::try_to_save() {
  if (!is_ahead_ || !owns()) return false;
  if (!journal_.is_open()) {
    load();
    return !is_ahead_;
  }
  wire::Event position;
  position.seq = durable_.seq;
  position.chain = durable_.chain;
  position.epoch = durable_epoch_;
  is_ahead_ = false;
  if (!save({{Journal::Kind::kPosition, serialize(position)}})) return false;
  load();
  return !is_ahead_;
}

// From here on purges have the numbers that what is stored bears.
void ControlState::put_in_force(std::vector<SeqPurge> purges, std::uint64_t up_to_seq) {
  for (SeqPurge& purge : purges) purge.seq = follower_.number(purge.seq);
  if (!purges.empty()) sink_.apply(purges);
  sink_.note_applied(follower_.number(up_to_seq));
}

void ControlState::apply_deltas(std::span<const wire::Event* const> deltas) {
  std::vector<SeqPurge> purges;
  for (const wire::Event* const delta : deltas) {
    recent_.add(*delta);
    if (delta->kind == "purge") add(delta->seq, delta->time_ms, delta->body, purges);
  }
  if (!deltas.empty()) put_in_force(std::move(purges), deltas.back()->seq);
  for (const wire::Event* const delta : deltas) {
    if (delta->kind == "purge") continue;
    for (ControlSubscriber* const subscriber : subscribers_) subscriber->on_change(*delta);
  }
}

std::vector<Journal::Record> ControlState::snapshot_records(const wire::Event& event,
                                                            const StreamSnapshot& snapshot,
                                                            bool is_other_history) const {
  KeptRecords kept(kMostPurges, kMostPurgeBytes);
  kept.floor = {follower_.era(), follower_.floor(), follower_.forgotten()};
  kept.members = snapshot.members;
  kept.position = event;
  // Purges that the control plane has forgotten, but this edge has not, are kept: they still identify purged
  // objects.
  if (!is_other_history) {
    // Purges that were applied but not saved may be missing in both the journal and the snapshot.
    bool has_all = journal_.is_open() && !is_ahead_;
    if (journal_.is_open()) {
      const auto was_read = journal_.read(
          [&](Journal::Kind kind, std::string_view text) { kept.take_old(kind, text, snapshot.floor); });
      has_all = has_all && was_read && *was_read != Journal::Condition::kDamaged;
    }
    if (!has_all) {
      kept.floor.floor = std::max(kept.floor.floor, follower_.number(snapshot.floor));
      kept.floor.forgotten = std::max(kept.floor.forgotten, snapshot.floor);
    }
  }
  for (const StreamSnapshot::Kept& purge : snapshot.kept) kept.add({purge.seq, purge.time_ms, purge.payload});
  return kept.records();
}

void ControlState::adopt(const wire::Event& event, const StreamSnapshot& snapshot, bool is_other_history,
                         Taken& taken) {
  // The purges that it has would keep their numbers of another era.
  const bool has_all = !is_other_history && !is_suspect_ && !is_fresh_ && snapshot.era == follower_.era();
  const std::uint64_t before = follower_.position().seq;
  follower_.adopt(event, snapshot, is_other_history);
  // Objects that were stored under another history, or without one, may still exist, and it is unknown which
  // purges apply to them.
  if ((is_fresh_ || is_suspect_) && options_.has_lasting_tiers) follower_.raise_floor(follower_.era());
  // A snapshot is complete, so it can replace a journal with missing events.
  const bool is_durable =
      owns() && note(journal_.replace(snapshot_records(event, snapshot, is_other_history)));
  std::vector<SeqPurge> purges;
  for (const StreamSnapshot::Kept& purge : snapshot.kept) {
    if (!has_all || purge.seq > before) add(purge.seq, purge.time_ms, purge.payload, purges);
  }
  sink_.raise_floor(follower_.floor());
  put_in_force(std::move(purges), event.seq);
  ++counts_.snapshots;
  if (is_other_history) ++counts_.other_histories;
  ++taken.applied;
  recent_.restart({event.seq, event.chain});
  is_fresh_ = is_suspect_ = wants_snapshot_ = false;
  if (is_durable) {
    salvaged_.clear();
    is_ahead_ = false;
    is_saved();
  } else {
    is_ahead_ = true;
    // Where the journal is means something else in the history that is followed now.
    is_doubted_ = is_doubted_ || is_other_history;
  }
  set_distrust();
  for (ControlSubscriber* const subscriber : subscribers_)
    subscriber->on_members(event.seq, snapshot.members, is_other_history);
}

void ControlState::make_smaller() {
  KeptRecords kept(kMostPurges, kMostPurgeBytes);
  const auto was_read =
      journal_.read([&](Journal::Kind kind, std::string_view text) { kept.take(kind, text); });
  if (!was_read || *was_read != Journal::Condition::kWhole) return;
  wants_snapshot_ = kept.change_bytes() > options_.journal_bytes / 2;
  kept.position.seq = durable_.seq;
  kept.position.chain = durable_.chain;
  kept.position.epoch = durable_epoch_;
  // Nothing is lost when it fails: what there is stays, and grows.
  if (const auto replaced = journal_.replace(kept.records()); !replaced) {
    ++counts_.failures;
    trouble_ = replaced.error().context;
  }
}

}  // namespace meridian::edge

#include "edge/control/control_state.h"

#include <algorithm>

#include "edge/control/journal_records.h"

namespace meridian::edge {

wire::JsonLimits snapshot_json_limits() {
  wire::JsonLimits limits;
  limits.bytes = wire::kMaxEventBytes;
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

std::optional<LogPosition> ControlState::resume_position() const {
  if (is_fresh_ || may_lack_purges_) return std::nullopt;
  return log_cursor_.position();
}

std::string ControlState::event_stream_query_string(bool wants_snapshot) const {
  if (is_fresh_) return {};
  const LogPosition& at = log_cursor_.position();
  std::string query = "?after=" + std::to_string(at.seq) + "&chain=" + wire::format_chain_checksum(at.chain) +
                      "&epoch=" + std::to_string(leader_epoch()) +
                      "&era=" + std::to_string(log_cursor_.log_era());
  if (wants_snapshot || may_lack_purges_) query += "&snapshot=true";
  return query;
}

void ControlState::update_revalidation_flag() {
  const bool is_unknown = may_lack_purges_ || (is_fresh_ && options_.has_persistent_tiers);
  must_revalidate_cache_ = is_locked_elsewhere_ || is_listed_as_stopped_ || is_catching_up_ || is_unknown;
  sink_.set_revalidate_all(must_revalidate_cache_);
}

void ControlState::parse_and_add_purge(std::uint64_t seq, std::int64_t time_ms, std::string_view payload,
                                       std::vector<SequencedPurge>& to) {
  ParsedLogPurge read = parse_or_widen_purge(payload);
  const bool is_listed =
      std::any_of(widened_purges_.begin(), widened_purges_.end(),
                  [&](const wire::OverAppliedPurge& widened) { return widened.seq == seq; });
  if (read.widened && !is_listed) {
    ++counts_.widened;
    if (widened_purges_.size() == wire::kMaxWidened) widened_purges_.erase(widened_purges_.begin());
    widened_purges_.push_back({seq, std::move(read.widened->to), std::move(read.widened->why)});
  }
  to.push_back({seq, std::move(read.purge), time_ms / 1000, wire::is_purge_summary(time_ms, payload)});
}

void ControlState::erase_widened_purges(std::uint64_t up_to_seq) {
  std::erase_if(widened_purges_,
                [&](const wire::OverAppliedPurge& widened) { return widened.seq <= up_to_seq; });
}

// --- Loading the stored state

void ControlState::load_stored_state() {
  try_lock_journal();
  if (!owns_journal()) load_journal();
}

bool ControlState::try_lock_journal() {
  if (owns_journal()) return false;
  auto lock = disk_.open(options_.folder + "/lock", {.exclusive = true});
  is_locked_elsewhere_ = !lock && lock.error().retryable;
  if (!lock) {
    record_write_result(Failure(lock.error()));
    update_revalidation_flag();
    return false;
  }
  lock_ = *std::move(lock);
  journal_error_.clear();
  load_journal();
  return true;
}

void ControlState::release_journal_lock() {
  is_locked_elsewhere_ = true;
  update_revalidation_flag();
  if (!owns_journal()) return;
  journal_.close();
  lock_.reset();
}

// Accumulates state while the journal records are replayed.
struct ControlState::JournalReplay {
  std::size_t taken = 0;
  bool is_damaged = false;
  EventLogCursor follower;
  bool is_suspect = false;
  std::vector<SequencedPurge> purges;
  ControlSubscriber::SnapshotSections members;
  std::vector<wire::ControlStreamEvent> deltas;

  bool replay_record(ControlState& state, ControlEventJournal::Kind kind, std::string_view text);
  bool replay_event(ControlState& state, ControlEventJournal::Kind kind, std::string_view text);
};

bool ControlState::JournalReplay::replay_event(ControlState& state, ControlEventJournal::Kind kind,
                                               std::string_view text) {
  Result<wire::ControlStreamEvent> event = wire::parse_event(text);
  if (!event) return false;
  if (kind == ControlEventJournal::Kind::kPosition) {
    const LogPosition at{event->seq, event->chain};
    if (!(at == follower.position())) state.recent_.reset_to(at);
    follower.restore(event->epoch, at);
    return true;
  }
  if (kind == ControlEventJournal::Kind::kDelta) {
    if (follower.classify_event(*event, nullptr, false) != EventRelation::kNext) return false;
    follower.apply_delta(*event);
    if (event->kind == "purge") state.parse_and_add_purge(event->seq, event->time_ms, event->body, purges);
    state.recent_.add(*event);
  }
  if (event->kind != "purge") deltas.push_back(*std::move(event));
  return true;
}

bool ControlState::JournalReplay::replay_record(ControlState& state, ControlEventJournal::Kind kind,
                                                std::string_view text) {
  switch (kind) {
    case ControlEventJournal::Kind::kFloor: {
      const auto floor = parse_purge_floor_record(text);
      if (floor) follower.restore_purge_floor(floor->era, floor->floor, floor->forgotten);
      return floor.has_value();
    }
    case ControlEventJournal::Kind::kMember: {
      auto member = parse_snapshot_section(text);
      if (!member) return false;
      members.push_back(*std::move(member));
      return true;
    }
    case ControlEventJournal::Kind::kPurge: {
      const auto purge = parse_purge_record(text);
      if (!purge) return false;
      follower.restore_purge(purge->seq, purge->payload);
      state.parse_and_add_purge(purge->seq, purge->time_ms, purge->payload, purges);
      return true;
    }
    case ControlEventJournal::Kind::kSuspect:
      is_suspect = true;
      return true;
    case ControlEventJournal::Kind::kChange:
    case ControlEventJournal::Kind::kPosition:
    case ControlEventJournal::Kind::kDelta:
      return replay_event(state, kind, text);
  }
  return false;
}

void ControlState::load_journal() {
  JournalReplay loading;
  recent_.reset_to({});
  salvaged_.clear();
  const auto condition = journal_.open([&](ControlEventJournal::Kind kind, std::string_view text) {
    if (loading.is_damaged) return;
    loading.is_damaged = !loading.replay_record(*this, kind, text);
    if (!loading.is_damaged) ++loading.taken;
  });
  if (!condition) record_write_result(Failure(condition.error()));
  // Decide whether the journal is damaged. A truncated record does not count while another process holds the
  // lock, because that process may still be appending it.
  const bool is_damaged =
      !condition || ((loading.is_damaged || *condition == ControlEventJournal::Integrity::kDamaged) &&
                     !is_locked_elsewhere_);
  may_lack_purges_ = loading.is_suspect || is_damaged;
  is_fresh_ = loading.follower.position().seq == 0;
  has_unsaved_events_ = !condition.has_value();
  log_cursor_ = std::move(loading.follower);
  durable_ = log_cursor_.position();
  durable_epoch_ = log_cursor_.leader_epoch();
  if (is_damaged) salvage_damaged_journal(loading.taken);
  // The data just read may exist only in the page cache, after a failed fsync. Rewrite the journal to make it
  // durable; until that succeeds, acknowledge no events.
  is_durability_unknown_ =
      owns_journal() && !is_fresh_ &&
      !(is_damaged ? append_to_journal({}) : record_write_result(journal_.rewrite_to_disk()));
  // Apply the journal's purges first, because update_revalidation_flag() may allow cache hits without
  // revalidation. The order matters during an upgrade, when this process is already serving.
  sink_.revalidate_objects_before(log_cursor_.purge_floor());
  apply_purges(std::move(loading.purges), durable_.seq);
  update_revalidation_flag();
  if (is_fresh_) return;
  const recovery::Sections sections = retained_.load(std::move(loading.members));
  for (ControlSubscriber* const subscriber : subscribers_)
    subscriber->on_snapshot(durable_.seq, sections, false);
  for (const wire::ControlStreamEvent& delta : loading.deltas) notify_delta(delta);
}

void ControlState::notify_delta(const wire::ControlStreamEvent& delta) {
  const std::optional<wire::ControlStreamEvent> filtered = retained_.filter_delta(delta);
  if (!filtered) return;
  for (ControlSubscriber* const subscriber : subscribers_) subscriber->on_delta(*filtered);
}

// Keeps the first `count` records of a damaged journal, plus a marker that purges may be missing. These
// records replace the journal at the next write.
void ControlState::salvage_damaged_journal(std::size_t count) {
  ++counts_.damaged;
  salvaged_.push_back({ControlEventJournal::Kind::kSuspect, "{}"});
  if (!journal_.is_open()) return;
  std::size_t taken = 0;
  const auto was_read = journal_.read([&](ControlEventJournal::Kind kind, std::string_view text) {
    if (taken++ < count) salvaged_.push_back({kind, std::string(text)});
  });
  if (!was_read) record_write_result(Failure(was_read.error()));
}

// --- Applying events

ControlState::ApplyResult ControlState::apply_events(std::span<const wire::ControlStreamEvent> events,
                                                     bool is_answer, bool is_lost) {
  ApplyResult taken;
  Batch batch;
  for (std::size_t i = 0; i < events.size() && taken.all_applied; ++i) {
    const wire::ControlStreamEvent& event = events[i];
    std::optional<ControlPlaneSnapshot> snapshot;
    if (event.type == wire::ControlStreamEvent::Type::kSnapshot) {
      if (Result<ControlPlaneSnapshot> read = parse_snapshot(event.seq, event.body))
        snapshot = *std::move(read);
    }
    taken.last_relation =
        log_cursor_.classify_event(event, snapshot ? &*snapshot : nullptr, is_answer && i == 0);
    switch (taken.last_relation) {
      case EventRelation::kNext:
        log_cursor_.apply_delta(event);
        batch.records.push_back({ControlEventJournal::Kind::kDelta, serialize(event)});
        batch.deltas.push_back(&event);
        break;
      case EventRelation::kKnown:
        if (event.type != wire::ControlStreamEvent::Type::kHeartbeat ||
            event.epoch <= log_cursor_.leader_epoch())
          break;
        log_cursor_.apply_heartbeat(event);
        batch.records.push_back({ControlEventJournal::Kind::kPosition, serialize(event)});
        break;
      case EventRelation::kSnapshot:
      case EventRelation::kOtherHistory:
        persist_and_apply_batch(batch, taken);
        apply_snapshot(event, *std::move(snapshot), taken.last_relation == EventRelation::kOtherHistory,
                       is_lost && i == 0, taken);
        break;
      default:
        taken.all_applied = false;
    }
  }
  persist_and_apply_batch(batch, taken);
  return taken;
}

void ControlState::persist_and_apply_batch(Batch& batch, ApplyResult& taken) {
  if (batch.records.empty()) return;
  const bool is_durable = append_to_journal(batch.records);
  apply_deltas(batch.deltas);
  if (is_durable) mark_position_durable();
  if (!batch.deltas.empty()) is_fresh_ = false;
  taken.applied += batch.deltas.size();
  batch = {};
  update_revalidation_flag();
  if (is_durable && journal_.size_bytes() > options_.journal_bytes &&
      journal_.appended_bytes() > options_.journal_bytes / 2)
    compact_journal();
}

// Appends records to the journal and returns true on success. Writes nothing if earlier records are unsaved,
// so that the journal has no gaps.
bool ControlState::append_to_journal(const std::vector<ControlEventJournal::Record>& records) {
  if (!owns_journal() || has_unsaved_events_) {
    has_unsaved_events_ = true;
    return false;
  }
  if (salvaged_.empty()) return record_write_result(journal_.append(records));
  std::vector<ControlEventJournal::Record> all = salvaged_;
  all.insert(all.end(), records.begin(), records.end());
  if (!record_write_result(journal_.replace_all_records(all))) return false;
  salvaged_.clear();
  return true;
}

bool ControlState::record_write_result(const Result<void>& written) {
  if (written) {
    journal_error_.clear();
    return true;
  }
  has_unsaved_events_ = true;
  ++counts_.failures;
  journal_error_ = written.error().context;
  return false;
}

void ControlState::mark_position_durable() {
  is_durability_unknown_ = false;
  durable_ = log_cursor_.position();
  durable_epoch_ = log_cursor_.leader_epoch();
}

bool ControlState::retry_journal_write() {
  if (!has_unsaved_events_ || !owns_journal()) return false;
  if (!journal_.is_open()) {
    load_journal();
    return !has_unsaved_events_;
  }
  wire::ControlStreamEvent position;
  position.seq = durable_.seq;
  position.chain = durable_.chain;
  position.epoch = durable_epoch_;
  has_unsaved_events_ = false;
  if (!append_to_journal({{ControlEventJournal::Kind::kPosition, serialize(position)}})) return false;
  load_journal();
  return !has_unsaved_events_;
}

// Applies purges to the cache. First converts their sequence numbers with to_global_seq(), because cached
// objects record numbers of that form, which keep growing when the log is replaced.
void ControlState::apply_purges(std::vector<SequencedPurge> purges, std::uint64_t up_to_seq) {
  for (SequencedPurge& purge : purges) purge.seq = log_cursor_.to_global_seq(purge.seq);
  if (!purges.empty()) sink_.apply(purges);
  sink_.record_applied_seq(log_cursor_.to_global_seq(up_to_seq));
}

void ControlState::apply_deltas(std::span<const wire::ControlStreamEvent* const> deltas) {
  std::vector<SequencedPurge> purges;
  for (const wire::ControlStreamEvent* const delta : deltas) {
    recent_.add(*delta);
    if (delta->kind == "purge") parse_and_add_purge(delta->seq, delta->time_ms, delta->body, purges);
  }
  if (!deltas.empty()) apply_purges(std::move(purges), deltas.back()->seq);
  for (const wire::ControlStreamEvent* const delta : deltas) {
    if (delta->kind != "purge") notify_delta(*delta);
  }
}

std::vector<ControlEventJournal::Record> ControlState::journal_records_for_snapshot(
    const wire::ControlStreamEvent& event, const ControlPlaneSnapshot& snapshot,
    bool is_other_history) const {
  JournalCompactor kept(kMaxPurges, kMaxPurgeBytes);
  kept.floor = {log_cursor_.log_era(), log_cursor_.purge_floor(), log_cursor_.purge_digests_dropped_up_to()};
  kept.members = snapshot.members;
  kept.position = event;
  // If the snapshot continues the same log, copy the journal's purges that are too old for the snapshot to
  // list. The cache may still hold objects that they match.
  if (!is_other_history) {
    // Check that the journal holds every applied purge. If not, an old purge may be missing from both journal
    // and snapshot. Then raise the purge floor, so that objects cached before it are revalidated.
    bool has_all = journal_.is_open() && !has_unsaved_events_;
    if (journal_.is_open()) {
      const auto was_read = journal_.read([&](ControlEventJournal::Kind kind, std::string_view text) {
        kept.add_purge_record_up_to(kind, text, snapshot.floor);
      });
      has_all = has_all && was_read && *was_read != ControlEventJournal::Integrity::kDamaged;
    }
    if (!has_all) {
      kept.floor.floor = std::max(kept.floor.floor, log_cursor_.to_global_seq(snapshot.floor));
      kept.floor.forgotten = std::max(kept.floor.forgotten, snapshot.floor);
    }
  }
  for (const ControlPlaneSnapshot::RetainedPurge& purge : snapshot.kept)
    kept.add_purge({purge.seq, purge.time_ms, purge.payload});
  return kept.build_records();
}

void ControlState::apply_snapshot(const wire::ControlStreamEvent& event, ControlPlaneSnapshot snapshot,
                                  bool is_other_history, bool is_lost, ApplyResult& taken) {
  // The version numbers of a held configuration belong to another history.
  const bool was_holding = retained_.report() != nullptr;
  const recovery::Sections sections = retained_.filter_snapshot(
      snapshot.members, event.time_ms, is_lost ? std::optional(history_mark()) : std::nullopt);
  snapshot.members.push_back(retained_.own_section());

  // Decide whether the snapshot's purges up to this edge's position are already applied. If not, apply all of
  // them. That includes a replaced log or a changed era (the base of the sequence numbers), because earlier
  // purges were numbered from the old base.
  const bool has_all =
      !is_other_history && !may_lack_purges_ && !is_fresh_ && snapshot.era == log_cursor_.log_era();
  const std::uint64_t before = log_cursor_.position().seq;
  log_cursor_.apply_snapshot(event, snapshot, is_other_history);
  // Without an intact journal, it is unknown which purges apply to objects in SSD and memcached that predate
  // the current log. Raise the purge floor so that they are revalidated.
  if ((is_fresh_ || may_lack_purges_) && options_.has_persistent_tiers)
    log_cursor_.raise_purge_floor(log_cursor_.log_era());
  // Replace the journal with the snapshot. A snapshot is complete, so this also repairs a journal with
  // missing events.
  const bool is_durable =
      owns_journal() && record_write_result(journal_.replace_all_records(
                            journal_records_for_snapshot(event, snapshot, is_other_history)));
  std::vector<SequencedPurge> purges;
  for (const ControlPlaneSnapshot::RetainedPurge& purge : snapshot.kept) {
    if (!has_all || purge.seq > before) parse_and_add_purge(purge.seq, purge.time_ms, purge.payload, purges);
  }
  sink_.revalidate_objects_before(log_cursor_.purge_floor());
  apply_purges(std::move(purges), event.seq);
  ++counts_.snapshots;
  if (is_other_history) ++counts_.other_histories;
  ++taken.applied;
  recent_.reset_to({event.seq, event.chain});
  is_fresh_ = may_lack_purges_ = should_request_snapshot_ = false;
  if (is_durable) {
    salvaged_.clear();
    has_unsaved_events_ = false;
    mark_position_durable();
  } else {
    has_unsaved_events_ = true;
    // Saving the snapshot failed. If it starts a different log, stop acknowledging events, because the
    // position saved on disk still refers to the old log.
    is_durability_unknown_ = is_durability_unknown_ || is_other_history;
  }
  update_revalidation_flag();
  for (ControlSubscriber* const subscriber : subscribers_)
    subscriber->on_snapshot(event.seq, sections, is_other_history || was_holding);
}

void ControlState::compact_journal() {
  JournalCompactor kept(kMaxPurges, kMaxPurgeBytes);
  const auto was_read = journal_.read(
      [&](ControlEventJournal::Kind kind, std::string_view text) { kept.add_record(kind, text); });
  if (!was_read || *was_read != ControlEventJournal::Integrity::kIntact) return;
  should_request_snapshot_ = kept.non_purge_delta_bytes() > options_.journal_bytes / 2;
  kept.position.seq = durable_.seq;
  kept.position.chain = durable_.chain;
  kept.position.epoch = durable_epoch_;
  // A failed compaction loses nothing; the old journal remains and keeps growing.
  if (const auto replaced = journal_.replace_all_records(kept.build_records()); !replaced) {
    ++counts_.failures;
    journal_error_ = replaced.error().context;
  }
}

}  // namespace meridian::edge

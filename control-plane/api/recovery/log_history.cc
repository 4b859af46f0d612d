#include "control-plane/api/recovery/log_history.h"

#include <algorithm>

#include "lib/base/hash.h"
#include "lib/wire/event.h"

namespace meridian::control {
namespace {

// An operator has moved the follower if it joins another cluster that has a configuration of its own.
bool was_moved_here(const recovery::HistoryMark& mark, const ClusterState& state) {
  return is_of_other_cluster(mark, state) && state.config_history().newest() != nullptr;
}

}  // namespace

bool is_of_other_cluster(const recovery::HistoryMark& mark, const ClusterState& state) {
  const std::vector<CaRecord>& cas = state.membership().ca_records();
  return mark.ca != 0 && std::none_of(cas.begin(), cas.end(), [&](const CaRecord& ca) {
           return hash_bytes(ca.certificate) == mark.ca;
         });
}

void LogHistory::reset(const ClusterState& base) {
  events_.assign(1, {base.last_seq_sent_to_edges(), base.edge_entries_running_checksum()});
  secrets_.assign(1, {base.secrets().last_change_seq(), 0});
}

void LogHistory::add(const LogEntry& entry) {
  if (ClusterState::is_sent_to_edges(entry.kind))
    events_.emplace_back(entry.seq, wire::extend_log_checksum(events_.back().second, entry.seq, entry.time_ms,
                                                              entry.kind, entry.payload));
  if (entry.kind == SecretState::kSetKind || entry.kind == SecretState::kRemovedKind)
    secrets_.emplace_back(entry.seq, entry.time_ms);
  if (events_.size() > kMaxEntries) events_.pop_front();
  if (secrets_.size() > kMaxEntries) secrets_.pop_front();
}

std::optional<bool> LogHistory::has_event(std::uint64_t seq, std::uint64_t chain) const {
  if (seq < events_.front().first) return std::nullopt;
  return std::binary_search(events_.begin(), events_.end(), std::pair(seq, chain));
}

bool LogHistory::has_lost_events(const recovery::HistoryMark& mark, const ClusterState& state) const {
  if (was_moved_here(mark, state)) return false;
  if (const std::optional<bool> is_there = has_event(mark.seq, mark.check)) return !*is_there;
  const ConfigHistory& history = state.config_history();
  if (const ConfigVersion* const version = history.find_version(mark.config_version))
    return hash_bytes(version->digest) != mark.config_hash;
  return mark.config_version > history.current_fleet_config().latest_version_number();
}

bool LogHistory::has_lost_secrets(const recovery::HistoryMark& mark, const ClusterState& state) const {
  if (was_moved_here(mark, state) || mark.seq < secrets_.front().first) return false;
  const auto found = std::lower_bound(secrets_.begin(), secrets_.end(), Checks::value_type(mark.seq, 0));
  if (found == secrets_.end() || found->first != mark.seq) return true;
  // The time of a compacted entry is unknown.
  return found->second != 0 && mark.check != 0 && found->second != mark.check;
}

recovery::HistoryMark LogHistory::secrets_mark(const ClusterState& state) const {
  const std::vector<CaRecord>& cas = state.membership().ca_records();
  return {state.era(), secrets_.back().first, secrets_.back().second,
          cas.empty() ? 0 : hash_bytes(cas.front().certificate)};
}

}  // namespace meridian::control

#include "tests/sim/log_checker.h"

#include <algorithm>

#include "lib/wire/event.h"

namespace meridian::sim {

using control::ClusterState;
using control::LogEntry;

namespace {

// The API puts whose key it is before it, and which part of the request behind.
bool is_key_of(const LogEntry& entry, const AskedPurge& purge) {
  return entry.key.find(":" + purge.key + "/") != std::string::npos;
}

}  // namespace

void Findings::add(const std::string& check, const std::string& what) {
  world_.tell("VIOLATION " + check + ": " + what);
  if (found_.size() < kMost) found_.push_back(check + ": " + what);
}

const std::string& LogChecker::fold(std::uint64_t seq) {
  if (const auto found = folds_.find(seq); found != folds_.end()) return found->second;
  ClusterState state = folded_.last_applied_seq() <= seq ? folded_ : ClusterState();
  for (std::uint64_t next = state.last_applied_seq(); next < seq; ++next)
    (void)state.apply(etcd_.all_entries()[next]);
  if (state.last_applied_seq() > folded_.last_applied_seq()) folded_ = state;
  return folds_[seq] = state.to_snapshot_json();
}

void LogChecker::on_state(const std::string& node, std::uint64_t life, const ClusterState& state) {
  Seen& seen = seen_[node];
  const std::string who = node + " at " + std::to_string(state.last_applied_seq());
  if (seen.life == life && (state.last_applied_seq() < seen.seq || state.leader_epoch() < seen.epoch))
    findings_.add("versions never go back", who + " after " + std::to_string(seen.seq));
  seen = {life, state.last_applied_seq(), state.leader_epoch(), state.edge_entries_running_checksum()};
  if (state.last_applied_seq() > etcd_.all_entries().size()) {
    findings_.add("state equals the log", who + " is ahead of what was ever appended");
    return;
  }
  const auto [first, is_new] =
      chains_.emplace(state.last_applied_seq(), state.edge_entries_running_checksum());
  if (!is_new && first->second != state.edge_entries_running_checksum())
    findings_.add("state equals the log", who + " has another chain than another node");
  if (world_.seed() % 4 == 0) compare(node, state);
}

void LogChecker::on_put_back(std::uint64_t seq) {
  chains_.erase(chains_.upper_bound(seq), chains_.end());
  folds_.erase(folds_.upper_bound(seq), folds_.end());
  folded_ = {};
  put_back_us_ = world_.now_us();
}

void LogChecker::compare(const std::string& node, const ClusterState& state) {
  if (state.to_snapshot_json() != fold(state.last_applied_seq()))
    findings_.add("state equals the log", node + " at " + std::to_string(state.last_applied_seq()));
}

void LogChecker::on_leaders_write(const std::string& node, std::uint64_t epoch, std::uint64_t seq) {
  const LogEntry& entry = etcd_.all_entries().at(seq - 1);
  if (entry.epoch != epoch)
    findings_.add("a leader's writes are fenced", node + " of epoch " + std::to_string(epoch) +
                                                      " wrote entry " + std::to_string(seq) + " of epoch " +
                                                      std::to_string(entry.epoch));
}

void LogChecker::check_history() {
  std::uint64_t epoch = 0;
  std::uint64_t chain = 0;
  std::set<std::string> keys;
  for (const LogEntry& entry : etcd_.all_entries()) {
    const std::string what = "entry " + std::to_string(entry.seq);
    if (&entry - etcd_.all_entries().data() != static_cast<std::ptrdiff_t>(entry.seq) - 1 ||
        entry.prev + 1 != entry.seq)
      findings_.add("one order", what + " stands elsewhere");
    if (entry.epoch < epoch) findings_.add("epochs never go back", what);
    epoch = entry.epoch;
    if (!entry.key.empty() && !keys.insert(entry.key).second)
      findings_.add("a key is used once", what + " has the key " + entry.key + " again");
    if (ClusterState::is_sent_to_edges(entry.kind))
      chain = wire::extend_log_checksum(chain, entry.seq, entry.time_ms, entry.kind, entry.payload);
    const auto known = chains_.find(entry.seq);
    if (known != chains_.end() && known->second != chain)
      findings_.add("state equals the log", "another chain than that of the entries up to " + what);
    const auto grant = std::find_if(etcd_.grants().begin(), etcd_.grants().end(),
                                    [&](const Etcd::Grant& held) { return held.epoch == entry.epoch; });
    // Whoever took the lease later has fenced all before.
    for (const Etcd::Grant& later : etcd_.grants()) {
      if (later.epoch > entry.epoch && later.at_us < etcd_.committed_us(entry.seq))
        findings_.add("two leaders are never both believed",
                      what + " of epoch " + std::to_string(entry.epoch) + " was taken after " + later.node +
                          " had epoch " + std::to_string(later.epoch));
    }
    const bool is_leaders = entry.kind == "leader" || entry.author == "leader";
    if (is_leaders && (grant == etcd_.grants().end() || grant->node != entry.node))
      findings_.add("two leaders are never both believed",
                    what + " was written by " + entry.node + ", which did not have that epoch");
  }
}

void LogChecker::check_receipts(const std::vector<std::unique_ptr<AskedPurge>>& asked) {
  std::map<std::uint64_t, std::string> by_seq;
  for (const auto& purge : asked) {
    if (purge->seq == 0 || purge->asked_us < put_back_us_) continue;
    if (purge->seq > etcd_.all_entries().size()) {
      findings_.add("acknowledged is durable", "purge " + purge->key + " is not in the log");
      continue;
    }
    const LogEntry& entry = etcd_.all_entries()[purge->seq - 1];
    if (entry.payload != wire::serialize(purge->purge) || !is_key_of(entry, *purge))
      findings_.add("acknowledged is durable",
                    "entry " + std::to_string(purge->seq) + " is not purge " + purge->key);
    if (!by_seq.emplace(purge->seq, purge->key).second)
      findings_.add("receipts are unique", "seq " + std::to_string(purge->seq));
    if (entry.seq > 0 && etcd_.committed_us(purge->seq) < purge->asked_us)
      findings_.add("receipts are unique", "purge " + purge->key + " was there before it was asked for");
  }
}

void LogChecker::at_end(const std::vector<std::unique_ptr<AskedPurge>>& asked) {
  check_history();
  check_receipts(asked);
  // Of one key there is one entry, whatever was answered.
  for (const LogEntry& entry : etcd_.all_entries()) {
    if (entry.kind != "purge") continue;
    if (std::none_of(asked.begin(), asked.end(), [&](const auto& purge) { return is_key_of(entry, *purge); }))
      findings_.add("nothing comes from nowhere", "entry " + std::to_string(entry.seq) + " " + entry.key);
  }
}

}  // namespace meridian::sim

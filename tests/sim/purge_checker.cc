#include "tests/sim/purge_checker.h"

#include <algorithm>
#include <charconv>

#include "control-plane/cluster/edge_stops.h"

namespace meridian::sim {
namespace {

// Whether the edge that served it, which is the last one in the list (RFC 9211), calls it fresh.
bool is_fresh_hit(std::string_view cache_status) {
  constexpr std::string_view kTtl = "; hit; ttl=";
  const std::size_t own = cache_status.rfind(',') + 1;
  const std::size_t ttl = cache_status.find(kTtl, own);
  if (ttl == std::string_view::npos) return false;
  const char first = cache_status[ttl + kTtl.size()];
  return first != '-' && first != '0';
}

// Of "KEY VERSION\n".
std::uint64_t version_in(std::string_view body) {
  std::uint64_t version = 0;
  const std::size_t at = body.rfind(' ') + 1;
  std::from_chars(body.data() + at, body.data() + body.size(), version);
  return version;
}

}  // namespace

void PurgeChecker::read_log() {
  for (; read_ < etcd_.all_entries().size(); ++read_) {
    const control::LogEntry& entry = etcd_.all_entries()[read_];
    (void)state_.apply(entry);
    chains_.push_back(state_.edge_entries_running_checksum());
    if (entry.kind == "era") {
      awaits_era_ = false;
      if (state_.era() > latest_era_) least_ = entry.seq;
    }
    if (!was_put_back_) excuse_stopped_edges(entry.seq);
    if (entry.kind != "purge") continue;
    const auto purge = wire::parse_purge(entry.payload);
    Purged purged{entry.seq, etcd_.committed_us(entry.seq), wire::PurgeMode::kHard, ~std::uint64_t{0}};
    if (purge) {
      purged.mode = purge->mode;
      purged.resources = 0;
      for (std::size_t i = 0; i < catalogue().size(); ++i) {
        if (purge_matches(*purge, catalogue()[i])) purged.resources |= std::uint64_t{1} << i;
      }
    }
    purges_.push_back(purged);
  }
}

void PurgeChecker::excuse_stopped_edges(std::uint64_t seq) {
  for (std::size_t i = 0; i < edges_.size(); ++i) {
    const control::EdgeRecord* const edge = state_.membership().find_edge("edge-" + std::to_string(i + 1));
    if (edge != nullptr && edge->labels.contains(control::kStoppedEdgeLabel))
      edges_[i].excused.push_back({seq, etcd_.committed_us(seq)});
  }
}

void PurgeChecker::on_put_back(std::uint64_t seq) {
  read_log();
  for (Edge& edge : edges_) {
    for (const Purged& purge : purges_) {
      const auto since = std::find_if(edge.acknowledged.begin(), edge.acknowledged.end(),
                                      [&](const Acknowledged& one) { return one.seq >= purge.seq; });
      if (purge.seq > seq && since != edge.acknowledged.end()) edge.owed.push_back({purge, since->at_us});
    }
    for (Acknowledged& one : edge.acknowledged) one.seq = std::min(one.seq, seq);
    std::erase_if(edge.excused, [&](const Acknowledged& one) { return one.seq > seq; });
    edge.now = 0;
  }
  std::erase_if(purges_, [&](const Purged& purge) { return purge.seq > seq; });
  chains_.resize(seq);
  read_ = seq;
  latest_era_ = std::max(latest_era_, state_.era());
  state_ = {};
  for (std::uint64_t i = 0; i < seq; ++i) (void)state_.apply(etcd_.all_entries()[i]);
  was_put_back_ = awaits_era_ = true;
  least_ = UINT64_MAX;
}

void PurgeChecker::at_end() {
  read_log();
  const bool was_ahead =
      std::any_of(edges_.begin(), edges_.end(), [](const Edge& edge) { return !edge.owed.empty(); });
  if (was_ahead && awaits_era_)
    findings_.add("a restored log begins a new era", "edges had been further, and it did not notice");
}

bool PurgeChecker::is_of_the_log(const edge::LogPosition& position) const {
  return position.seq == 0 || (position.seq <= chains_.size() && chains_[position.seq - 1] == position.chain);
}

void PurgeChecker::look_at(std::size_t edge, const std::string& name, const edge::LogPosition& applied) {
  read_log();
  if (!is_of_the_log(applied) && !was_put_back_)
    findings_.add("acknowledgements are of the log", name + " is at " + std::to_string(applied.seq));
  const std::uint64_t applied_seq = applied.seq;
  Edge& of = edges_[edge];
  if (applied_seq == of.now || !is_of_the_log(applied) || (applied_seq != 0 && applied_seq < least_)) return;
  of.now = applied_seq;
  // It acknowledges nothing, as its disk does not let it; what it has acknowledged holds all the same.
  if (applied_seq == 0) return;
  const std::uint64_t before = of.acknowledged.empty() ? 0 : of.acknowledged.back().seq;
  if (applied_seq < before)
    findings_.add("acknowledgements never go back",
                  name + " is at " + std::to_string(applied_seq) + " after " + std::to_string(before));
  if (applied_seq <= before) return;
  of.acknowledged.push_back({applied_seq, world_.now_us()});
  ++counts_.acknowledged;
}

std::uint64_t PurgeChecker::last_seq_before(const std::vector<Acknowledged>& all, std::int64_t at_us) {
  const auto after = std::lower_bound(
      all.begin(), all.end(), at_us, [](const Acknowledged& one, std::int64_t at) { return one.at_us < at; });
  return after == all.begin() ? 0 : (after - 1)->seq;
}

void PurgeChecker::on_served(const Served& served) {
  if (served.status != 200) return;
  ++counts_.served;
  if (served.cache_status.find("; hit") != std::string::npos) ++counts_.hits;
  if (served.answer == 0 || served.answer > origin_.answers()) {
    findings_.add("no wrong byte", "an answer that the origin never gave");
    return;
  }
  const Resource& resource = catalogue()[served.resource];
  Origin::Answer answer = origin_.answer(served.answer);
  // A 304 may have put the head of another version before a body that has the same validator.
  const std::uint64_t version = resource.is_coarse ? version_in(served.body) : answer.version;
  const std::string body = resource.key() + " " + std::to_string(version) + "\n";
  if (answer.resource != served.resource || served.body != body ||
      resource.etag(version) != resource.etag(answer.version))
    findings_.add("no wrong byte", "answer " + std::to_string(served.answer) + " served as " + served.body);
  answer.version = version;
  check_purges(served, answer);
}

void PurgeChecker::check_purges(const Served& served, const Origin::Answer& answer) {
  read_log();
  const std::uint64_t applied = last_seq_before(edges_[served.edge].acknowledged, served.asked_us);
  const std::uint64_t acknowledged =
      std::max(applied, last_seq_before(edges_[served.edge].excused, served.asked_us));
  if (acknowledged > applied) ++counts_.after_stop;
  bool was_purged = false;
  const auto holds = [&](const Purged& purge) {
    const bool matches = (purge.resources >> served.resource & 1U) != 0;
    was_purged = was_purged || matches;
    return !matches || check_purge(served, answer, purge);
  };
  const auto end = std::find_if(purges_.begin(), purges_.end(),
                                [&](const Purged& purge) { return purge.seq > acknowledged; });
  const std::vector<Owed>& owed = edges_[served.edge].owed;
  if (std::all_of(purges_.begin(), end, holds)) {
    (void)std::all_of(owed.begin(), owed.end(),
                      [&](const Owed& one) { return one.since_us >= served.asked_us || holds(one.purge); });
  }
  if (was_purged) ++counts_.after_purge;
}

bool PurgeChecker::check_purge(const Served& served, const Origin::Answer& answer, const Purged& purge) {
  const bool is_younger = catalogue()[served.resource].is_coarse
                              ? origin_.has_said_since(purge.committed_us, served.resource, answer.version,
                                                       purge.mode == wire::PurgeMode::kSoft)
                              : answer.asked_us >= purge.committed_us;
  if (is_younger) return true;
  const std::string key = catalogue()[served.resource].key();
  const std::string edge = "edge " + std::to_string(served.edge + 1);
  const std::string how = " (" + std::string(served.cache_status) + ")";
  if (purge.mode == wire::PurgeMode::kSoft && catalogue()[served.resource].may_be_stale) {
    if (is_fresh_hit(served.cache_status))
      findings_.add("what is softly purged is stale",
                    edge + " called " + key + " fresh after purge " + std::to_string(purge.seq) + how);
    return true;
  }
  findings_.add("one purge is enough", edge + " served answer " + std::to_string(served.answer) + " of " +
                                           key + ", which the origin was asked for " +
                                           std::to_string(purge.committed_us - answer.asked_us) +
                                           " us before purge " + std::to_string(purge.seq) +
                                           " was logged; the edge had acknowledged it when it was asked at " +
                                           std::to_string(served.asked_us) + how);
  return false;
}

}  // namespace meridian::sim

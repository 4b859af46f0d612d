#include "edge/links/relay_search.h"

#include <algorithm>
#include <string>
#include <utility>

#include "config/check/check_parts.h"
#include "edge/links/link_policy.h"
#include "lib/base/hash.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kRelaySearchTimeoutMs = 6000;
constexpr std::int64_t kDistanceQueryRetryMs = 500;

}  // namespace

RelaySearch::RelaySearch(const SiteView& view, RelaySearchQueue::Group group)
    : peers_(view.peers), group_(std::move(group)), deadline_ms_(now_ms() + kRelaySearchTimeoutMs) {
  const PeerTable& table = peers_->peer_table();
  const Site* const site = view.table->find_by_name(group_->options().name);
  if (site == nullptr || !table.may_carry_requests_for(*group_)) return;
  const auto chosen = group_->relay_preference().choice();
  is_recheck_ = chosen && now_ms() < chosen->valid_until_ms;
  if (is_recheck_) direct_rtt_us_ = chosen->direct_rtt_us;
  for (const auto& region : table.other_regions()) {
    if (is_recheck_ && region->name != chosen->region) continue;
    if (view.table->may_serve_from(site->config, region->name)) add_candidate(*region);
  }
  // By naming a shield, the operator says that the origin admits it.
  if (const RegionRing* const shield = table.shield_ring(site->config);
      shield != nullptr && group_ == site->origins)
    shield_ = shield;
}

void RelaySearch::add_candidate(const RegionRing& region) {
  const PeerTable& table = peers_->peer_table();
  // Each edge asks a fixed member of the region, which spreads the queries and reuses the connection.
  const std::size_t first = hash_bytes(table.self_name()) % std::max<std::size_t>(region.edges.size(), 1);
  for (std::size_t i = 0; i < region.edges.size(); ++i) {
    const std::uint16_t number = region.edges[(first + i) % region.edges.size()];
    const PeerEdge& edge = table.edges()[number];
    if (config::is_loopback(edge.address)) return;
    // A relay that pauses after failures can still say that it has lost the origin.
    if (peers_->edge_status(number).usable &&
        (is_recheck_ || group_->relay_preference().allows(edge.name, true, now_ms())))
      return candidates_.push_back({number});
  }
  has_unusable_region_ = true;
}

bool RelaySearch::advance(upstream::OriginRttMeter& meter, const Logger& logger) {
  if (!direct_rtt_us_ && !candidates_.empty()) direct_rtt_us_ = meter.poll_rtt_us(group_);
  if (direct_rtt_us_ && *direct_rtt_us_ < upstream::TargetDistance::kDistantUs) candidates_.clear();
  bool is_complete = true;
  for (Candidate& candidate : candidates_) {
    if (direct_rtt_us_ && !candidate.answer) ask(candidate);
    is_complete = is_complete && candidate.answer;
  }
  if (!is_complete && now_ms() < deadline_ms_) return false;
  publish_result(logger);
  return true;
}

void RelaySearch::ask(Candidate& candidate) {
  if (candidate.request) {
    const LinkRequest::Outcome* const outcome = candidate.request->outcome();
    if (outcome == nullptr) return;
    const wire::LinkHeader answer = outcome->answer.value_or(wire::LinkHeader());
    if (outcome->has_response && !answer.is_pending) candidate.answer = answer;
    candidate.request.reset();
  }
  if (candidate.answer || now_ms() < candidate.retry_ms) return;
  candidate.retry_ms = now_ms() + kDistanceQueryRetryMs;
  candidate.request = std::make_unique<LinkRequest>(
      peers_->peer_table(), peers_->upstream_group(candidate.edge),
      wire::LinkHeader{.site = group_->options().name, .origins = group_->url_digest()});
}

void RelaySearch::publish_result(const Logger& logger) {
  const std::vector<PeerEdge>& edges = peers_->peer_table().edges();
  upstream::RelayPreference& preference = group_->relay_preference();
  const auto previous = preference.choice();
  // Requests already avoid a relay that does not answer, and it may return in a moment.
  if (is_recheck_ && (candidates_.empty() ? has_unusable_region_ : !candidates_.front().answer))
    return preference.end_search(previous, true, now_ms());
  const std::int64_t direct_us = direct_rtt_us_.value_or(0);
  bool is_complete = !previous && !has_unusable_region_ && direct_rtt_us_ != 0;
  const PeerEdge* best = nullptr;
  wire::LinkHeader best_answer;
  std::int64_t best_us = INT64_MAX;
  for (const Candidate& candidate : candidates_) {
    const PeerEdge& edge = edges[candidate.edge];
    const wire::LinkHeader answer = candidate.answer.value_or(wire::LinkHeader());
    is_complete = is_complete && answer.origin_rtt_us != 0;
    auto time_us =
        relayed_time_us(direct_us, edge.group->target(0).distance().rtt_us(), answer.origin_rtt_us);
    if (!time_us) continue;
    // A change costs the warm connections and the relay's cache.
    if (previous && previous->region == edge.region) *time_us -= *time_us / 10;
    if (*time_us >= best_us) continue;
    best = &edge;
    best_answer = answer;
    best_us = *time_us;
  }
  const std::string site = "site " + group_->options().name + ": ";
  if (best == nullptr) {
    if (previous)
      logger.info(site + "requests no longer go through " + previous->region +
                  ", which is unavailable or not near the origin any more");
    return preference.end_search(std::nullopt, is_complete, now_ms());
  }
  if (best_answer.is_admitted) preference.record_admitted(best->name);
  if (shield_ != nullptr && shield_->name == best->region) {
    for (const std::uint16_t edge : shield_->edges) preference.record_admitted(edges[edge].name);
  }
  const std::int64_t valid_until_ms = is_recheck_ && previous
                                          ? previous->valid_until_ms
                                          : now_ms() + upstream::RelayPreference::kSearchIntervalMs;
  preference.end_search({{best->region, direct_us, valid_until_ms}}, true, now_ms());
  if (previous && previous->region == best->region) return;
  logger.info(site + "the origin is " + std::to_string(direct_us / 1000) + " ms from this edge and " +
              std::to_string(best_answer.origin_rtt_us / 1000) + " ms from " + best->region +
              "; requests go through that region");
}

}  // namespace meridian::edge

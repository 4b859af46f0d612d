#include "edge/request/admission/limit_check.h"

#include <algorithm>
#include <span>
#include <utility>

#include "edge/limits/rate_counts.h"

namespace meridian::edge {
namespace {

using Stage = limits::RateLimit::Stage;

}  // namespace

bool LimitCheck::judge_request() {
  if (sheds(context_.pressure().hits)) {
    count_shed(stats::Shed::kAny);
    refuse_for_overload();
    return false;
  }
  if (is_within(Stage::kRequest)) return true;
  refuse_for_limit();
  return false;
}

bool LimitCheck::judge_verified() {
  if (is_within(Stage::kVerified)) return true;
  refuse_for_limit();
  return false;
}

bool LimitCheck::admit_fetch(bool has_stale) {
  if (!judges_fetch()) return true;
  const bool is_shed = sheds(context_.pressure().misses);
  if (!is_shed && is_within(Stage::kFetch)) return has_fetched_ = true;
  outcome_.cache.throttled(
      limits::word_of(is_shed ? context_.pressure().cause : limits::Refusal::kRateLimit));
  if (is_shed) count_shed(has_stale ? stats::Shed::kStale : stats::Shed::kMiss);
  if (has_stale) {
    if (!is_shed) context_.sheet().add(stats::kRateLimited, stats::RateLimited::kStale);
  } else if (is_shed) {
    refuse_for_overload();
  } else {
    refuse_for_limit();
  }
  return false;
}

void LimitCheck::forgive_fetch() {
  if (met_.empty()) return;
  for (Met& met : met_) {
    if (met.limit->stage() == Stage::kFetch) give_back(met);
  }
  describe();
}

// A refused request uses up no limit, not even one that it has passed before.
void LimitCheck::forgive_all() {
  for (Met& met : met_) give_back(met);
  describe();
}

void LimitCheck::give_back(Met& met) {
  if (!std::exchange(met.is_counted, false)) return;
  limits::RateTable& table = context_.rates()->table();
  table.give_back(met.ask, context_.loop().now_ms());
  met.verdict = table.look(met.ask, context_.loop().now_ms());
}

bool LimitCheck::sheds(double share) {
  constexpr std::uint64_t kSteps = 1'000'000;
  return share > 0 && facts_.site->config.shed &&
         static_cast<double>(context_.random() % kSteps) < share * kSteps;
}

void LimitCheck::count_shed(stats::Shed what) {
  const limits::Refusal cause = context_.pressure().cause;
  context_.sheet().add(stats::kShed, what,
                       cause == limits::Refusal::kLag      ? stats::OverloadCause::kLag
                       : cause == limits::Refusal::kMemory ? stats::OverloadCause::kMemory
                                                           : stats::OverloadCause::kDescriptors);
}

void LimitCheck::refuse_for_overload() {
  forgive_all();
  const limits::Refusal cause = context_.pressure().cause;
  refusal_.set_reason(limits::word_of(cause));
  refusal_.refuse(limits::status_of(cause), {ErrorCode::kUnavailable, ErrorSource::kEdge, true,
                                             "the edge is overloaded; try again later"});
}

// All spellings of a path share one count, and so do all ambiguous paths.
std::string_view LimitCheck::counted_path(const limits::RateLimit& limit) {
  const std::string_view target = facts_.head().path;
  if (!target.starts_with('/')) return {};
  const std::string_view path = target.substr(0, target.find('?'));
  const bool is_clear =
      readings_.read(path) || (resolves_uniformly(path) &&
                               http::make_key("http", "host", path, {}, own_key_) == http::UriError::kNone &&
                               readings_.read(own_key_.path()));
  return is_clear ? without_path_info(readings_.shortest(), limit.paths()) : "/..";
}

void LimitCheck::meet(Stage stage) {
  const limits::RateCounts& rates = *context_.rates();
  SocketAddress client;
  for (const limits::RateLimit& limit : facts_.rate_limits()) {
    if (limit.stage() != stage) continue;
    if (!client.valid()) client = caller_.client();
    if (limit.exempts(client)) continue;
    // The fields as they came: access control may have taken some out since.
    const limits::RateLimit::Subject subject{client, facts_.exchange->request().fields,
                                             limit.needs_path() ? counted_path(limit) : std::string_view(),
                                             facts_.claims.get()};
    const bool is_shared = limit.is_regional() && rates.has_peers();
    met_.push_back(
        {&limit,
         {limit.key_of(subject, context_.scratch()), limit.quota(), is_shared ? rates.share() : 1, is_shared},
         {}});
  }
}

bool LimitCheck::is_within(Stage stage) {
  if (caller_.edge() != nullptr || context_.rates() == nullptr) return true;
  const std::size_t before = met_.size();
  meet(stage);
  const std::span<Met> now = std::span(met_).subspan(before);
  if (now.empty()) return true;
  limits::RateTable& table = context_.rates()->table();
  const std::int64_t now_ms = context_.loop().now_ms();
  const auto refuses = [](const Met& met) { return !met.verdict.passes && met.limit->is_enforced(); };
  // A request that one limit refuses must not use up the others.
  if (now.size() > 1) {
    for (Met& met : now) met.verdict = table.look(met.ask, now_ms);
  }
  if (std::none_of(now.begin(), now.end(), refuses)) {
    for (Met& met : now) {
      met.verdict = table.take(met.ask, now_ms);
      met.is_counted = met.verdict.passes;
      if (met.verdict.is_crowded) context_.sheet().add(stats::kLimits, stats::Limit::kRateKeys);
    }
  }
  describe();
  auto beyond = std::find_if(now.begin(), now.end(), refuses);
  const bool is_refused = beyond != now.end();
  if (!is_refused)
    beyond = std::find_if(now.begin(), now.end(), [](const Met& met) { return !met.verdict.passes; });
  if (beyond == now.end()) return true;
  if (!is_refused && outcome_.limit.empty())
    context_.sheet().add(stats::kRateLimited, stats::RateLimited::kNotEnforced);
  outcome_.limit = beyond->limit->name();
  return !is_refused;
}

void LimitCheck::describe() {
  lines_.clear();
  for (const Met& met : met_) met.limit->describe(met.verdict.standing, lines_);
}

// The client must wait for every limit that it has used up, not only for the one that refuses now.
void LimitCheck::refuse_for_limit() {
  forgive_all();
  std::int64_t wait_ms = 1;
  for (const Met& met : met_) {
    if (met.limit->is_enforced() && met.verdict.standing.remaining == 0)
      wait_ms = std::max(wait_ms, met.verdict.standing.wait_ms);
  }
  const std::string seconds = std::to_string(limits::seconds_for(wait_ms));
  context_.sheet().add(stats::kRateLimited, stats::RateLimited::kRefused);
  http::append_field(refusal_.lines(), "Retry-After", seconds);
  refusal_.set_reason(limits::word_of(limits::Refusal::kRateLimit));
  refusal_.refuse(
      limits::status_of(limits::Refusal::kRateLimit),
      {ErrorCode::kRefused, ErrorSource::kClient, true, "too many requests; try again in " + seconds + " s"});
}

}  // namespace meridian::edge

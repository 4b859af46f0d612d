#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "edge/access/path_readings.h"
#include "edge/fill/loop_context.h"
#include "edge/limits/rate_limit.h"
#include "edge/limits/rate_table.h"
#include "edge/request/client/caller.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"
#include "edge/telemetry/request_record.h"

namespace meridian::edge {

// Decides whether a request is within the rate limits of its site, and whether an overloaded edge takes it. A
// function that returns false has prepared Step::kRefuse. Limits count at the client's edge alone.
class LimitCheck {
 public:
  LimitCheck(LoopContext& context, const RequestFacts& facts, RequestOutcome& outcome, Refusal& refusal,
             const Caller& caller)
      : context_(context), facts_(facts), outcome_(outcome), refusal_(refusal), caller_(caller) {}

  // Before any work is spent on the request.
  bool admit_request() {
    return (facts_.rate_limits().empty() && context_.pressure().hits == 0) || judge_request();
  }
  // Once its claims are known.
  bool admit_verified() { return facts_.rate_limits().empty() || judge_verified(); }

  // Whether admit_fetch() has anything to decide.
  bool judges_fetch() const {
    return !has_fetched_ && (!facts_.rate_limits().empty() || context_.pressure().misses > 0);
  }
  // Before the origin is asked for this request. `has_stale`: in place of a refusal the outcome gets the
  // reason, and the caller delivers what is stored.
  bool admit_fetch(bool has_stale);
  // The origin has not been asked for this request after all, so it does not count as a miss.
  void forgive_fetch();

  // Returns the field lines that tell the client where it stands with its rate limits.
  const std::string& lines() const { return lines_; }

  void reset() {
    if (facts_.site == nullptr || (facts_.rate_limits().empty() && !has_fetched_)) return;
    met_.clear();
    lines_.clear();
    has_fetched_ = false;
  }

 private:
  struct Met {
    const limits::RateLimit* limit;
    limits::RateTable::Ask ask;
    limits::RateTable::Verdict verdict;
    bool is_counted = false;
  };
  bool judge_request();
  bool judge_verified();
  bool sheds(double share);
  void count_shed(stats::Shed what);
  void refuse_for_overload();
  void meet(limits::RateLimit::Stage stage);
  bool is_within(limits::RateLimit::Stage stage);
  void forgive_all();
  void give_back(Met& met);
  void describe();
  void refuse_for_limit();
  std::string_view counted_path(const limits::RateLimit& limit);

  LoopContext& context_;
  const RequestFacts& facts_;
  RequestOutcome& outcome_;
  Refusal& refusal_;
  const Caller& caller_;
  std::vector<Met> met_;  // the limits that have judged this request
  bool has_fetched_ = false;
  std::string lines_;
  http::TargetKey own_key_;
  PathReadings readings_;
};

}  // namespace meridian::edge

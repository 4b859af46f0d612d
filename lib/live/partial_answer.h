#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/live/line_sample.h"
#include "lib/live/question.h"
#include "lib/live/top_keys.h"
#include "lib/net/event_loop.h"

namespace meridian::live {

// The answer to one question from the requests of one worker, or of several.
struct PartialQueryResult {
  PartialQueryResult(const LiveQuery& question, std::uint64_t seed)
      : id(question.id), lines(static_cast<std::size_t>(question.top ? 0 : question.limit), seed) {}

  std::string id;  // of the question
  // A sample of the requests since the last part.
  LogLineReservoir lines;
  // For a top: all requests since the question came.
  std::uint64_t requests = 0;
  std::vector<KeyCount> top;
};

// A question with its filter, made once for all workers.
struct ActiveQuery {
  LiveQuery question;
  RequestFilter filter;
};
using ActiveQueries = std::vector<std::shared_ptr<const ActiveQuery>>;

// The requests that questions are about, as an edge's link to its control plane sees them.
class LiveRequestSource {
 public:
  // Answers these questions from now on. Questions that were already open continue.
  virtual void set_queries(const ActiveQueries& questions) = 0;
  // Calls `done` on `loop`, later, with a part for each question.
  using Done = std::function<void(std::vector<PartialQueryResult>)>;
  virtual void collect_results(EventLoop& loop, Done done) = 0;

 protected:
  ~LiveRequestSource() = default;
};

}  // namespace meridian::live

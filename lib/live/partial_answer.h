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
struct PartialAnswer {
  PartialAnswer(const Question& question, std::uint64_t seed)
      : id(question.id), lines(static_cast<std::size_t>(question.top ? 0 : question.most), seed) {}

  std::string id;  // of the question
  // A sample of the requests since the last part.
  LineSample lines;
  // For a top: all requests since the question came.
  std::uint64_t requests = 0;
  std::vector<KeyCount> top;
};

// A question with its filter, made once for all workers.
struct OpenQuestion {
  Question question;
  RequestFilter filter;
};
using OpenQuestions = std::vector<std::shared_ptr<const OpenQuestion>>;

// The requests that questions are about, as an edge's link to its control plane sees them.
class Source {
 public:
  // Answers these questions from now on. Questions that were already open continue.
  virtual void use(const OpenQuestions& questions) = 0;
  // Calls `done` on `loop`, later, with a part for each question.
  using Done = std::function<void(std::vector<PartialAnswer>)>;
  virtual void collect(EventLoop& loop, Done done) = 0;

 protected:
  ~Source() = default;
};

}  // namespace meridian::live

#pragma once

#include <vector>

#include "edge/worker/worker.h"
#include "lib/live/partial_answer.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Puts operators' questions about live requests to all workers, and merges their answers. Used by one thread,
// which ends after the workers have stopped and before they are destroyed.
class LiveBoard final : public live::Source {
 public:
  // Call this before the first question.
  void add(EventLoop& loop, Worker& worker) { workers_.push_back({&loop, &worker}); }

  void use(const live::OpenQuestions& questions) override;
  void collect(EventLoop& loop, Done done) override;

 private:
  struct Place {
    EventLoop* loop;
    Worker* worker;
  };
  std::vector<Place> workers_;
};

}  // namespace meridian::edge

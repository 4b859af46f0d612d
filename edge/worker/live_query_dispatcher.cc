#include "edge/worker/live_query_dispatcher.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace meridian::edge {
namespace {

struct Gathered {
  std::size_t left = 0;  // workers that have not answered
  std::vector<live::PartialAnswer> parts;
  live::Source::Done done;
};

// Results are matched by ID, because a query may not have reached every worker yet.
void join(std::vector<live::PartialAnswer> parts, std::vector<live::PartialAnswer>& to) {
  for (live::PartialAnswer& part : parts) {
    const auto same = std::find_if(to.begin(), to.end(),
                                   [&](const live::PartialAnswer& each) { return each.id == part.id; });
    if (same == to.end()) {
      to.push_back(std::move(part));
      continue;
    }
    const std::vector<live::KeyCount>* const lists[] = {&same->top, &part.top};
    same->top = live::merged(lists, live::kMostKeys);
    same->requests += part.requests;
    same->lines.add(std::move(part.lines));
  }
}

}  // namespace

void LiveQueryDispatcher::use(const live::OpenQuestions& questions) {
  for (const Target& target : workers_)
    target.loop->post([worker = target.worker, questions] { worker->answer(questions); });
}

void LiveQueryDispatcher::collect(EventLoop& loop, Done done) {
  const auto gathered = std::make_shared<Gathered>(Gathered{workers_.size(), {}, std::move(done)});
  for (const Target& target : workers_) {
    target.loop->post([worker = target.worker, &loop, gathered] {
      loop.post([gathered, parts = worker->take_answers()]() mutable {
        join(std::move(parts), gathered->parts);
        if (--gathered->left == 0) gathered->done(std::move(gathered->parts));
      });
    });
  }
}

}  // namespace meridian::edge

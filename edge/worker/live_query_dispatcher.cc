#include "edge/worker/live_query_dispatcher.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

namespace meridian::edge {
namespace {

struct Gathered {
  std::size_t left = 0;  // workers that have not replied yet
  std::vector<live::PartialQueryResult> parts;
  live::LiveQueryRunner::Done done;
};

// Merges one worker's results into `to`. Matches them by query ID, because a query may not have reached every
// worker yet.
void merge_results(std::vector<live::PartialQueryResult> parts, std::vector<live::PartialQueryResult>& to) {
  for (live::PartialQueryResult& part : parts) {
    const auto same = std::find_if(to.begin(), to.end(),
                                   [&](const live::PartialQueryResult& each) { return each.id == part.id; });
    if (same == to.end()) {
      to.push_back(std::move(part));
      continue;
    }
    const std::vector<live::KeyCount>* const lists[] = {&same->top, &part.top};
    same->top = live::merge_key_counts(lists, live::kMaxKeys);
    same->requests += part.requests;
    same->lines.merge(std::move(part.lines));
  }
}

}  // namespace

void LiveQueryDispatcher::set_queries(const live::ActiveQueries& queries) {
  for (const Target& target : workers_)
    target.loop->post([worker = target.worker, queries] { worker->set_live_queries(queries); });
}

void LiveQueryDispatcher::collect_results(EventLoop& loop, Done done) {
  const auto gathered = std::make_shared<Gathered>(Gathered{workers_.size(), {}, std::move(done)});
  for (const Target& target : workers_) {
    target.loop->post([worker = target.worker, &loop, gathered] {
      loop.post([gathered, parts = worker->take_live_query_results()]() mutable {
        merge_results(std::move(parts), gathered->parts);
        if (--gathered->left == 0) gathered->done(std::move(gathered->parts));
      });
    });
  }
}

}  // namespace meridian::edge

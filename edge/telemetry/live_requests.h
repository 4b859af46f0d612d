#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "edge/telemetry/record_writer.h"
#include "edge/telemetry/request_record.h"
#include "lib/live/partial_answer.h"
#include "lib/live/request_filter.h"
#include "lib/live/top_keys.h"
#include "lib/net/address.h"

namespace meridian::edge {

// Looks at the requests of one worker for operators who ask about them. Exists only while somebody asks. On
// the worker's loop.
class LiveRequestCollector {
 public:
  // Answers these questions from now on. Questions that were already open continue.
  void set_queries(const live::ActiveQueries& questions);

  // Whether any question is about such a request, perhaps: its client has not been looked at.
  bool may_match(const live::FinishedRequest& request) const;
  // `writer`: shows what the configuration lets it show.
  void add(const live::FinishedRequest& request, const RequestRecord& record, const SocketAddress& client,
           const RequestLogFormatter& writer);

  // The part of this worker, in the order of the questions; lines begin anew.
  std::vector<live::PartialQueryResult> take_results();

 private:
  struct QueryState {
    std::shared_ptr<const live::ActiveQuery> asked;
    live::PartialQueryResult part;
    std::optional<live::TopKeys> keys;
  };
  std::vector<QueryState> open_;
  live::RequestFilter::Statuses statuses_;  // that any question is about
};

}  // namespace meridian::edge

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
class LiveRequests {
 public:
  // Answers these questions from now on. Questions that were already open continue.
  void use(const live::OpenQuestions& questions);

  // Whether any question is about such a request, perhaps: its client has not been looked at.
  bool wants(const live::SeenRequest& request) const;
  // `writer`: shows what the configuration lets it show.
  void add(const live::SeenRequest& request, const RequestRecord& record, const SocketAddress& client,
           const RecordWriter& writer);

  // The part of this worker, in the order of the questions; lines begin anew.
  std::vector<live::PartialAnswer> take();

 private:
  struct Open {
    std::shared_ptr<const live::OpenQuestion> asked;
    live::PartialAnswer part;
    std::optional<live::TopKeys> keys;
  };
  std::vector<Open> open_;
  live::RequestFilter::Statuses statuses_;  // that any question is about
};

}  // namespace meridian::edge

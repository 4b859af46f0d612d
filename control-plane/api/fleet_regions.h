#pragma once

#include <functional>
#include <set>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/api/work_queue.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/net/blocking_thread.h"

namespace meridian::control {

// Refuses edges in a region that the fleet's newest configuration does not name. On the log's loop.
class RegionValidator {
 public:
  // `thread` reads long configurations; nullptr: the loop does.
  RegionValidator(const ClusterLog& log, BlockingThread* thread) : log_(log), thread_(thread) {}

  // Calls `go_on`, now or later, if there is such a region, if the configuration names none, or if the caller
  // insists (`new_region=true`). Otherwise answers the request.
  void check(const ApiRequest& request, const std::string& region, std::function<void()> on_valid);

 private:
  static constexpr std::size_t kMaxWaiting = 100;

  void accept_or_reject(const ApiRequest& request, const std::string& region,
                        const std::function<void()>& on_valid) const;

  const ClusterLog& log_;
  BlockingThread* const thread_;
  WorkQueue reads_{kMaxWaiting};
  std::string digest_;           // of the configuration that has been read
  std::set<std::string> names_;  // in it
};

}  // namespace meridian::control

#pragma once

#include <memory>

#include "edge/sites/site_table.h"
#include "lib/base/thread_pool.h"

namespace meridian::edge {

// Destroys large site tables on a separate thread. The last holder of an old table is usually a worker, which
// freeing thousands of sites would stall. Main thread only.
class SiteTableDisposer {
 public:
  // Returns a pointer to `table` that any thread can release cheaply, as long as this object exists.
  std::shared_ptr<const SiteTable> adopt(std::shared_ptr<const SiteTable> table);

 private:
  std::shared_ptr<ThreadPool> thread_;  // started for the first large table
};

}  // namespace meridian::edge

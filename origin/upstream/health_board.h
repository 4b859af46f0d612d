#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "origin/upstream/server_health.h"

namespace meridian::upstream {

// The health of all servers that are probed. Groups look it up here when they are made, so that a new
// configuration does not forget which servers are down. Any thread.
class ServerHealthRegistry {
 public:
  // The health of the group's server at `index`: shared with any other group that has the same probe. `tls`:
  // of the group. An error means that the options are wrong.
  [[nodiscard]] Result<std::shared_ptr<ServerHealth>> find_or_create(
      const GroupOptions& group, std::size_t index, const std::shared_ptr<TlsClientContext>& tls)
      EXCLUDES(mutex_);
  // The health of the servers that some group still uses.
  std::vector<std::shared_ptr<ServerHealth>> servers_in_use() EXCLUDES(mutex_);

  // How many edges probe these servers, this one included.
  void set_edge_count(std::size_t edges) { edge_count_.store(edges, std::memory_order_relaxed); }
  std::size_t edge_count() const { return edge_count_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::size_t> edge_count_{1};
  // Guards the map. Held while a server is looked up or added.
  Mutex mutex_;
  std::unordered_map<std::string, std::weak_ptr<ServerHealth>> servers_ GUARDED_BY(mutex_);  // by question
};

}  // namespace meridian::upstream

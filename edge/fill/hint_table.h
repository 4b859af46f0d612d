#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "edge/purge/purge_index.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// The links that responses for one page have named for early hints. Immutable once it is in the table.
struct PageHints {
  std::string name;  // of the page: all that selects it
  // Purges find the hints by these members, as they find a stored response.
  std::string key;
  std::uint32_t site = 0;
  std::string tags;  // TagWords
  bool more_tags = false;
  PurgeLogPosition age;

  std::int64_t learnt_s = 0;              // when the last response came
  std::uint64_t visitor = 0;              // the visitor who got that response
  std::vector<std::string> latest_links;  // that response's links
  std::vector<std::string> public_links;  // those of them that are known not to be personal

  bool is_purged(const PurgeIndex& purges) const;
  std::size_t footprint_bytes() const;
};

// The hints of the pages that were used last, within a limit of memory. Shared by all workers; thread-safe,
// sharded. Hits do not use it.
class EarlyHintsTable {
 public:
  // nullptr: nothing is known of the page.
  std::shared_ptr<const PageHints> find(std::string_view name);
  // Replaces the hints of the same page. Returns how many pages had to go to stay within `most_bytes`.
  std::size_t put(std::shared_ptr<const PageHints> hints, std::size_t max_bytes);
  void remove(std::string_view name);

 private:
  static constexpr std::size_t kShards = 8;
  using LruList = std::list<std::shared_ptr<const PageHints>>;  // the one used last comes first
  struct Shard {
    void remove(std::string_view name) REQUIRES(mutex);
    // Guards one shard of the hints. Held while a page is found, added or removed.
    Mutex mutex;
    LruList order GUARDED_BY(mutex);
    std::unordered_map<std::string_view, LruList::iterator> by_name GUARDED_BY(mutex);
    std::size_t bytes GUARDED_BY(mutex) = 0;
  };
  Shard& shard_of(std::string_view name);

  std::array<Shard, kShards> shards_;
};

}  // namespace meridian::edge

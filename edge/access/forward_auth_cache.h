#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "edge/access/forward_auth_answer.h"
#include "lib/base/aead.h"
#include "lib/base/hash.h"

namespace meridian::edge {

// Hashes keys that clients choose, with a secret seed.
struct ForwardAuthKeyHash {
  std::size_t operator()(std::string_view key) const { return hash_bytes(key, seed); }
  std::uint64_t seed = random_u64();
};

// One worker's LRU cache of forward authentication answers. Keys are compared in full. Times are monotonic.
class ForwardAuthCache {
 public:
  // Returns nullptr if the key has no answer, or its answer has expired. Does not allocate.
  std::shared_ptr<const ForwardAuthAnswer> find(std::string_view key, std::int64_t now_ms);
  // Stores the answer for its lifetime, and evicts others until the cache has at most `max_bytes`. Returns
  // true if it has evicted an answer that was still fresh.
  bool add(std::string_view key, std::shared_ptr<const ForwardAuthAnswer> answer, std::int64_t now_ms,
           std::uint64_t max_bytes);
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Entry {
    std::string key;
    std::shared_ptr<const ForwardAuthAnswer> answer;
    std::int64_t expires_ms = 0;
    std::size_t bytes = 0;
  };
  using Position = std::list<Entry>::iterator;
  void erase(Position entry);

  std::list<Entry> entries_;  // most recently used first
  std::unordered_map<std::string_view, Position, ForwardAuthKeyHash> index_;
  std::uint64_t bytes_ = 0;
};

}  // namespace meridian::edge

#include "edge/access/forward_auth_cache.h"

#include <iterator>
#include <utility>

namespace meridian::edge {

std::shared_ptr<const ForwardAuthAnswer> ForwardAuthCache::find(std::string_view key, std::int64_t now_ms) {
  const auto found = index_.find(key);
  if (found == index_.end()) return nullptr;
  const Position entry = found->second;
  if (now_ms >= entry->expires_ms) {
    erase(entry);
    return nullptr;
  }
  entries_.splice(entries_.begin(), entries_, entry);
  return entry->answer;
}

bool ForwardAuthCache::add(std::string_view key, std::shared_ptr<const ForwardAuthAnswer> answer,
                           std::int64_t now_ms, std::uint64_t max_bytes) {
  constexpr std::size_t kContainerOverheadBytes = 128;
  if (const auto found = index_.find(key); found != index_.end()) erase(found->second);
  const std::size_t bytes = kContainerOverheadBytes + sizeof(Entry) + key.size() + answer->memory_bytes();
  if (answer->lifetime_s <= 0 || bytes > max_bytes) return false;
  bool has_evicted_fresh = false;
  while (!entries_.empty() && (bytes_ + bytes > max_bytes || now_ms >= entries_.back().expires_ms)) {
    has_evicted_fresh = has_evicted_fresh || now_ms < entries_.back().expires_ms;
    erase(std::prev(entries_.end()));
  }
  const std::int64_t expires_ms = now_ms + answer->lifetime_s * 1000;
  entries_.push_front({std::string(key), std::move(answer), expires_ms, bytes});
  index_.emplace(entries_.front().key, entries_.begin());
  bytes_ += bytes;
  return has_evicted_fresh;
}

void ForwardAuthCache::erase(Position entry) {
  bytes_ -= entry->bytes;
  index_.erase(entry->key);
  entries_.erase(entry);
}

}  // namespace meridian::edge

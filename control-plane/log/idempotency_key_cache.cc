#include "control-plane/log/idempotency_key_cache.h"

#include <algorithm>

namespace meridian::control {

std::size_t IdempotencyKeyCache::size() const {
  return (young_ ? young_->size() : 0) + (middle_ ? middle_->size() : 0) + old_.size() * kOld;
}

std::optional<IdempotencyRecord> IdempotencyKeyCache::find(std::string_view key) const {
  const std::string name(key);
  const auto find_in = [&name](const Map* map) -> const IdempotencyRecord* {
    if (map == nullptr) return nullptr;
    const auto found = map->find(name);
    return found == map->end() ? nullptr : &found->second;
  };
  const IdempotencyRecord* found = find_in(young_.get());
  if (found == nullptr) found = find_in(middle_.get());
  for (auto map = old_.rbegin(); found == nullptr && map != old_.rend(); ++map) found = find_in(map->get());
  return found == nullptr ? std::nullopt : std::optional(*found);
}

void IdempotencyKeyCache::add(const std::string& key, IdempotencyRecord record) {
  if (find(key)) return;
  if (young_ == nullptr || !owns_young_) {
    young_ = young_ == nullptr ? std::make_shared<Map>() : std::make_shared<Map>(*young_);
    owns_young_ = true;
  }
  young_->emplace(key, record);
  if (young_->size() == kYoung) move_keys_to_older_generation();
}

void IdempotencyKeyCache::move_keys_to_older_generation() {
  auto middle = middle_ == nullptr ? std::make_shared<Map>() : std::make_shared<Map>(*middle_);
  middle->insert(young_->begin(), young_->end());
  young_.reset();
  middle_ = std::move(middle);
  if (middle_->size() < kOld) return;
  old_.push_back(std::move(middle_));
  middle_.reset();
  if (old_.size() > kMaxOld) old_.erase(old_.begin());
}

std::vector<std::pair<std::string, IdempotencyRecord>> IdempotencyKeyCache::entries_oldest_first() const {
  std::vector<std::pair<std::string, IdempotencyRecord>> keys;
  keys.reserve(size());
  for (const auto& map : old_) keys.insert(keys.end(), map->begin(), map->end());
  if (middle_) keys.insert(keys.end(), middle_->begin(), middle_->end());
  if (young_) keys.insert(keys.end(), young_->begin(), young_->end());
  std::sort(keys.begin(), keys.end(),
            [](const auto& a, const auto& b) { return a.second.seq < b.second.seq; });
  return keys;
}

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace meridian::control {

// The command that an idempotency key was used for.
struct IdempotencyRecord {
  std::uint64_t seq = 0;
  // Hash of the command's kind and payload, to detect reuse of the key for another command.
  std::uint64_t digest = 0;
  bool operator==(const IdempotencyRecord&) const = default;
};

// Remembers the most recent idempotency keys. To make copies cheap, the keys are kept in three generations of
// maps, which copies share:
//
// - New keys go into a small young map, which a copy clones on its first write.
// - A full young map is merged into the middle map.
// - A full middle map becomes an old map. The oldest map is dropped whole.
//
// Eviction is deterministic: two instances given the same keys in the same order retain the same keys.
//
// Do not modify an instance after copying it: it may still write to the young map that the copy shares.
class IdempotencyKeyCache {
 public:
  static constexpr std::size_t kYoung = 512;
  static constexpr std::size_t kOld = 32 * kYoung;
  // Maximum number of old-generation maps. With this limit, at least the newest 98,000 keys are retained.
  static constexpr std::size_t kMaxOld = 6;

  IdempotencyKeyCache() = default;
  IdempotencyKeyCache(const IdempotencyKeyCache& other)
      : young_(other.young_), middle_(other.middle_), old_(other.old_) {}
  IdempotencyKeyCache& operator=(const IdempotencyKeyCache& other) {
    return *this = IdempotencyKeyCache(other);
  }
  IdempotencyKeyCache(IdempotencyKeyCache&&) noexcept = default;
  IdempotencyKeyCache& operator=(IdempotencyKeyCache&&) noexcept = default;

  std::size_t size() const;
  std::optional<IdempotencyRecord> find(std::string_view key) const;
  // Adds a key unless it is already present.
  void add(const std::string& key, IdempotencyRecord record);
  // Returns all keys, oldest first.
  std::vector<std::pair<std::string, IdempotencyRecord>> entries_oldest_first() const;

 private:
  using Map = std::unordered_map<std::string, IdempotencyRecord>;
  void move_keys_to_older_generation();

  std::shared_ptr<Map> young_;
  std::shared_ptr<const Map> middle_;
  // The oldest keys, in full maps of kOld keys each; oldest map first.
  std::vector<std::shared_ptr<const Map>> old_;
  bool owns_young_ = false;
};

}  // namespace meridian::control

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace meridian::edge {

// The field by which a response permits the scripts of other sites to read it.
inline constexpr std::string_view kPermissionField = "Access-Control-Allow-Origin";

// Remembers for each kind of request whether its last response could be shared: what to expect where nothing
// is stored. Requests are of one kind if they have the same path, whatever the query, or ask for files of one
// folder with the same extension, and if their clients are of the same type. The table's size is fixed: a
// kind may take the place of another one, which is then unknown. Shared by all workers; thread-safe, without
// locks.
class AnswerKinds {
 public:
  enum class Last : std::uint8_t { kUnknown, kShared, kAlone };

  enum class Asker : std::uint8_t {
    kStranger,
    kPerson,     // a client that the app may know, so that the response may be personal
    kOtherSite,  // a script of another site, which may read the response only if that permits it
  };
  // The part of a request's kind that does not depend on its asker. `key`: the cache key.
  static std::uint64_t group_of(std::string_view key);
  static std::uint64_t kind_of(std::uint64_t group, Asker asker) {
    return group + static_cast<std::uint64_t>(asker) * kStep;
  }
  static std::uint64_t kind_of(std::string_view key, Asker asker) { return kind_of(group_of(key), asker); }
  Last last(std::uint64_t kind) const {
    const std::uint64_t found = place_of(kind).load(std::memory_order_relaxed);
    return (found ^ kind) >> kLastBits == 0 ? static_cast<Last>(found & kLastMask) : Last::kUnknown;
  }
  void note(std::uint64_t kind, Last last) {
    place_of(kind).store((kind & ~kLastMask) | static_cast<std::uint64_t>(last), std::memory_order_relaxed);
  }

 private:
  static constexpr std::uint64_t kStep = 0x9e3779b97f4a7c15U;
  static constexpr std::size_t kPlaces = std::size_t{1} << 14U;
  static constexpr unsigned kLastBits = 2;
  static constexpr std::uint64_t kLastMask = (1U << kLastBits) - 1;
  using Place = std::atomic<std::uint64_t>;
  const Place& place_of(std::uint64_t kind) const { return places_[(kind >> kLastBits) % kPlaces]; }
  Place& place_of(std::uint64_t kind) { return places_[(kind >> kLastBits) % kPlaces]; }

  std::vector<Place> places_ = std::vector<Place>(kPlaces);
};

}  // namespace meridian::edge

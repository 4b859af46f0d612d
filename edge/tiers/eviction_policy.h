#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace meridian {

// Names one object among those that a policy orders; small numbers, used again after they have been erased.
using EntryId = std::uint32_t;

// Decides which object is evicted when room is needed. Knows ids, hashes and sizes only, so that a replay
// runs the same code as the tier. Hits are not reported to the policy: the owner of the entries counts them,
// saturating at kMaxFrequency, and the policy reads the counts when it looks for a victim. Not thread-safe:
// its owner serialises all calls.
class EvictionPolicy {
 public:
  static constexpr unsigned kMaxFrequency = 2;
  static constexpr EntryId kMaxEntries = 0x7FFFFFFEU;

  // Answers the policy's questions about entries while insert() or evict() runs.
  class EntryAccessor {
   public:
    virtual std::uint64_t bytes(EntryId id) = 0;
    virtual std::uint64_t hash(EntryId id) = 0;
    virtual unsigned frequency(EntryId id) = 0;
    virtual void set_frequency(EntryId id, unsigned frequency) = 0;

   protected:
    ~EntryAccessor() = default;
  };

  struct Victim {
    EntryId id = 0;
    // The object was requested again: since it was inserted, or so soon after its eviction that it was still
    // remembered.
    bool reused = false;
  };

  virtual ~EvictionPolicy() = default;
  // The total size that the objects may have. The policy may divide it between queues.
  virtual void set_capacity(std::uint64_t bytes) = 0;
  // Adds a new object that has not been requested again yet.
  virtual void insert(EntryId id, EntryAccessor& entries) = 0;
  // Removes an object that left for another reason than lack of room.
  virtual void erase(EntryId id, std::uint64_t bytes) = 0;
  // The object behind an id was replaced by one of another size; its place in the order stays.
  virtual void resize(EntryId id, std::uint64_t old_bytes, std::uint64_t new_bytes) = 0;
  // Chooses the next object to evict and forgets its id. Returns nothing if there is no object.
  virtual std::optional<Victim> evict(EntryAccessor& entries) = 0;
  // The memory that the policy uses.
  virtual std::size_t footprint_bytes() const = 0;
};

}  // namespace meridian

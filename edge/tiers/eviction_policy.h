#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

namespace meridian {

// Identifies an object within an eviction policy. Ids are small integers and are reused after erasure.
using EntryId = std::uint32_t;

// Chooses which object to evict when space is needed. Sees only ids, hashes and sizes, so that trace replay
// runs the same code as the cache tier.
//
// Hits are not reported to the policy. The tier counts them per entry, up to kMaxFrequency, and the policy
// reads the counts when it picks a victim.
//
// Not thread-safe: the tier serialises all calls.
class EvictionPolicy {
 public:
  static constexpr unsigned kMaxFrequency = 2;
  static constexpr EntryId kMaxEntries = 0x7FFFFFFEU;

  // Interface through which the policy accesses entry attributes during insert() and evict().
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
    // True if the object was requested again, either while cached or while it was still in the ghost queue.
    bool reused = false;
  };

  virtual ~EvictionPolicy() = default;
  // Sets the total capacity in bytes. The policy may divide it between queues.
  virtual void set_capacity(std::uint64_t bytes) = 0;
  // Adds a new object that has not been requested again yet.
  virtual void insert(EntryId id, EntryAccessor& entries) = 0;
  // Removes an object for a reason other than eviction.
  virtual void erase(EntryId id, std::uint64_t bytes) = 0;
  // Updates an entry's size after its object was replaced. Its position in the eviction order is unchanged.
  virtual void resize(EntryId id, std::uint64_t old_bytes, std::uint64_t new_bytes) = 0;
  // Chooses the next object to evict and removes its id from the policy. Returns nullopt if the policy is
  // empty.
  virtual std::optional<Victim> evict(EntryAccessor& entries) = 0;
  // Returns the policy's memory usage.
  virtual std::size_t footprint_bytes() const = 0;
};

}  // namespace meridian

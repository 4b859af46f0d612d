#pragma once

#include <cstdint>
#include <span>

#include "edge/purge/purge_index.h"

namespace meridian::edge {

// Receives purges: the purge index (edge/purge) in an edge, or a model in a simulation. Called by one thread
// at a time.
class PurgeSink {
 public:
  virtual ~PurgeSink() = default;
  // Applies purges. Each cached object records the sequence number of the last purge before its fetch. A
  // matching object with a lower number than the purge is removed or marked stale. Visible to all readers on
  // return. Idempotent and order-independent.
  virtual void apply(std::span<const SequencedPurge> purges) = 0;
  // Requires revalidation of every object that was fetched before the purge with sequence number `seq`. A
  // later call with a lower number has no effect.
  virtual void revalidate_objects_before(std::uint64_t seq) = 0;
  // Records that all purges up to `seq` have been applied, so objects fetched from now on are newer than
  // these purges. The number only increases.
  virtual void record_applied_seq(std::uint64_t seq) = 0;
  // Enables or disables revalidation of every cached object before use. Enabled while this edge may have
  // missed purges.
  virtual void set_revalidate_all(bool on) = 0;
};

// A PurgeSink that applies purges to the edge's PurgeIndex.
class PurgeIndexSink final : public PurgeSink {
 public:
  explicit PurgeIndexSink(PurgeIndex& index) : index_(index) {}
  void apply(std::span<const SequencedPurge> purges) override { index_.apply(purges); }
  void revalidate_objects_before(std::uint64_t seq) override { index_.mark_purges_unknown_up_to(seq); }
  void record_applied_seq(std::uint64_t seq) override { index_.set_applied_seq(seq); }
  void set_revalidate_all(bool on) override { index_.set_has_missing_purges(on); }

 private:
  PurgeIndex& index_;
};

}  // namespace meridian::edge

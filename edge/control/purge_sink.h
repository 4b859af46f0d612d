#pragma once

#include <cstdint>
#include <span>

#include "edge/purge/purge_index.h"

namespace meridian::edge {

// The target of purges: in an edge the purge index (edge/purge), in a simulation its own model. Called by one
// thread at a time.
class PurgeSink {
 public:
  virtual ~PurgeSink() = default;
  // Applies purges: a matching object that was fetched before the purge's seq is removed, or becomes stale.
  // Visible to all readers when the call returns. In any order, and any number of times.
  virtual void apply(std::span<const SequencedPurge> purges) = 0;
  // Objects that were fetched before `seq` are revalidated before they are used. The floor is never lowered.
  virtual void raise_floor(std::uint64_t seq) = 0;
  // Everything up to `seq` has been applied, so objects that are fetched from now on are newer than these
  // purges. The number only grows.
  virtual void record_applied(std::uint64_t seq) = 0;
  // While this is set, every stored object is revalidated before it is used, because purges are missing and
  // it is unknown which.
  virtual void set_revalidate_all(bool on) = 0;
};

// The sink of an edge: its purge index.
class PurgeIndexSink final : public PurgeSink {
 public:
  explicit PurgeIndexSink(PurgeIndex& index) : index_(index) {}
  void apply(std::span<const SequencedPurge> purges) override { index_.apply(purges); }
  void raise_floor(std::uint64_t seq) override { index_.mark_unknown_up_to(seq); }
  void record_applied(std::uint64_t seq) override { index_.set_applied_seq(seq); }
  void set_revalidate_all(bool on) override { index_.set_purges_missing(on); }

 private:
  PurgeIndex& index_;
};

}  // namespace meridian::edge

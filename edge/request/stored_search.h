#pragma once

#include <cstdint>
#include <string>

#include "edge/fill/fill_board.h"
#include "edge/fill/recall.h"
#include "edge/request/fill_seat.h"
#include "edge/request/request_state.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {

// Finds the stored response for a request: in RAM at once, and in the tiers that need time to answer (SSD,
// the region's memcached) by a recall.
class StoredSearch final : public FillReader, public RecallAsker {
 public:
  StoredSearch(LoopContext& context, RequestState& state, StepWalker& walker);

  // In RAM and among what was recalled. The object and its judgement go into the request's state.
  Lookup look_up();
  // Whether a cold tier may have what was not found: then recall() asks for it.
  bool wants_recall(const Lookup& found);
  Step recall();
  // A stored part (206) of the response that no hard purge matches. `judged` is the effect of purges on it.
  Ref<const Object> find_part(Judged& judged) const;
  // Notes the tier that the request's object came from, for Cache-Status, metrics and the log.
  void note_source_tier();

  // Whether a recall is under way. The request continues with Step::kBody where the head is out already.
  bool is_waiting() const { return recall_ != nullptr || joined_.is_taken(); }
  // The request is over, or does not wait any more.
  void leave();
  void reset() { tried_ = 0; }

 private:
  bool is_readable(const Object& object) const;
  // FillReader
  void on_fill_progress() override;
  // RecallAsker
  void on_recalled(Ref<const Object> object) override;
  Step end_joined();
  Step next() const { return state_.is_responding ? Step::kBody : Step::kLookup; }
  bool is_invalidated(const Object& object) const;
  bool is_untried(unsigned kind, std::uint64_t hash);

  LoopContext& context_;
  RequestState& state_;
  StepWalker& walker_;
  std::string key_;  // the key to recall
  std::uint64_t hash_ = 0;
  unsigned tried_ = 0;        // a bit for each kind of key
  Recall* recall_ = nullptr;  // that this request has begun; of its loop's pool
  bool is_asking_ = false;    // inside the call that begins it
  FillSeat joined_;           // a recall that another request has begun
};

}  // namespace meridian::edge

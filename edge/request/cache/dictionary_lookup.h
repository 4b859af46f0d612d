#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "edge/fill/early_fetch.h"
#include "edge/fill/loop_context.h"
#include "edge/fill/recall.h"
#include "edge/request/request_facts.h"
#include "lib/http/target_uri.h"

namespace meridian::edge {

// Finds the stored response that a client offers as the dictionary of a delta: in RAM, in a cold tier, or at
// the edge of this region that owns it. Never asks the origin. The response may be stale, but not purged.
// The caller compares its digest. Destroying this ends the search.
class DictionaryLookup final : private ColdLookupRequester {
 public:
  DictionaryLookup(LoopContext& context, const RequestState& request_state)
      : context_(context), request_state_(request_state) {}
  ~DictionaryLookup();
  DictionaryLookup(const DictionaryLookup&) = delete;
  DictionaryLookup& operator=(const DictionaryLookup&) = delete;

  // Once. `target`: path and query. Returns true if the search is over; else `done` follows, later, and may
  // destroy this.
  bool search(std::string_view target, std::function<void()> done);
  // The old copy, with its whole body in memory. Empty: there is none.
  const Ref<const Object>& found() const { return found_; }

 private:
  void search_ram();
  void accept_if_usable(Ref<const Object> object);
  // RecallAsker
  void on_cold_lookup_done(Ref<const Object> object) override;
  bool fetch_from_owner();
  void schedule_done();

  LoopContext& context_;
  const RequestState& request_state_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  std::function<void()> done_;
  http::TargetKey key_;
  std::string variant_;
  ColdTierLookup* cold_lookup_ = nullptr;  // of its loop's pool; set while it runs
  std::unique_ptr<PeerPrefetch> fetch_;
  Ref<const Object> found_;
};

}  // namespace meridian::edge

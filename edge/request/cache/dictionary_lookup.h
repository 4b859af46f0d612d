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
class DictionaryLookup final : private RecallAsker {
 public:
  DictionaryLookup(LoopContext& context, const RequestFacts& facts) : context_(context), facts_(facts) {}
  ~DictionaryLookup();
  DictionaryLookup(const DictionaryLookup&) = delete;
  DictionaryLookup& operator=(const DictionaryLookup&) = delete;

  // Once. `target`: path and query. Returns true if the search is over; else `done` follows, later, and may
  // destroy this.
  bool search(std::string_view target, std::function<void()> done);
  // The old copy, with its whole body in memory. Empty: there is none.
  const Ref<const Object>& found() const { return found_; }

 private:
  void look_in_ram();
  void take(Ref<const Object> object);
  // RecallAsker
  void on_recalled(Ref<const Object> object) override;
  bool ask_owner();
  void end();

  LoopContext& context_;
  const RequestFacts& facts_;
  const std::shared_ptr<bool> here_ = std::make_shared<bool>(true);
  std::function<void()> done_;
  http::TargetKey key_;
  std::string variant_;
  Recall* recall_ = nullptr;  // of its loop's pool; set while it runs
  std::unique_ptr<EarlyFetch> fetch_;
  Ref<const Object> found_;
};

}  // namespace meridian::edge

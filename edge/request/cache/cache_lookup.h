#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/fill/collapsing/cold_tier_lookup.h"
#include "edge/fill/collapsing/fill_subscription.h"
#include "edge/request/request_state.h"
#include "edge/request/step.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {

// Finds the stored response for a request: in RAM at once, and in the cold tiers (SSD, memcached)
// asynchronously.
class CacheLookup final : private FillReader, private ColdLookupRequester {
 public:
  CacheLookup(LoopContext& context, const RequestState& request_state, StepRunner& runner)
      : context_(context), request_state_(request_state), runner_(runner), shared_lookup_(context, *this) {}

  // Searches RAM and the objects that the cold tiers have returned for this request.
  CacheLookupResult find();
  // Returns true if RAM now has a more recent response than the last find() saw.
  bool has_newer_response() const;
  // Finds a cached 206 response that no hard purge matches.
  CacheLookupResult find_partial_response() const;
  // Returns the tier that holds the body of a found object.
  stats::Tier tier_holding_body(const Object& object) const;
  // Returns the cache key of the Vary variant or unnormalized URL that the last find() selected; empty for
  // the primary key.
  const std::string& variant_key() const { return variant_key_; }
  std::string_view key() const {
    return variant_key_.empty() ? std::string_view(request_state_.key.text) : variant_key_;
  }

  // Returns true if a cold tier that has not been queried yet may have the response.
  bool should_query_cold_tiers(const CacheLookupResult& miss);
  // Starts a lookup in the cold tiers (SSD, memcached). Returns true if the request must wait; it is then
  // resumed at `next`. Call find() again afterwards.
  bool start_cold_lookup(Step next);
  bool is_waiting() const { return own_lookup_ != nullptr || shared_lookup_.is_subscribed(); }
  // Allows every cold tier to be queried once more.
  void allow_cold_lookups() { tried_ = 0; }
  // Releases the objects that cold tiers have returned.
  void release_cold_tier_objects() { cold_objects_.clear(); }

  // Cancels a running cold lookup.
  void reset();

 private:
  bool is_valid_for_cors(const Object& object) const;
  bool is_invalidated(const Object& object) const;
  bool should_try_cold_lookup_once(unsigned kind, std::uint64_t hash);
  bool try_take_shared_lookup_result();
  // Implementation of FillReader.
  void on_fill_progress() override;
  // Implementation of ColdLookupRequester.
  void on_cold_lookup_done(Ref<const Object> object) override;

  LoopContext& context_;
  const RequestState& request_state_;
  StepRunner& runner_;
  std::string variant_key_;
  // Identifies the response that find() saw, even if it was unusable.
  std::pair<std::int64_t, std::uint64_t> seen_fetch_order_;
  // Objects returned by the cold tiers, which RAM may not have admitted.
  std::vector<Ref<const Object>> cold_objects_;
  // Bit set of the cache key types (primary, variant, partial) already looked up in the cold tiers.
  unsigned tried_ = 0;
  std::string cold_key_;
  std::uint64_t cold_hash_ = 0;
  Step resume_step_ = Step::kWait;
  // The cold-tier lookup that this request started; owned by the event loop's pool.
  ColdTierLookup* own_lookup_ = nullptr;
  FillSubscription shared_lookup_;  // subscription to a cold-tier lookup that another request started
};

}  // namespace meridian::edge

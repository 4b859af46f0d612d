#include "edge/request/cache/cache_lookup.h"

#include <algorithm>
#include <utility>

#include "edge/store/stored_head.h"

namespace meridian::edge {
namespace {

// Bits for the types of cache key: primary, Vary variant and partial response. A request queries the cold
// tiers once for each type.
constexpr unsigned kPrimary = 1;
constexpr unsigned kVariant = 2;
constexpr unsigned kPart = 4;

// Returns the value of the first field with this name, or an empty view.
std::string_view find_header_value(std::string_view lines, std::string_view name) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    if (line.size() <= name.size() || line[name.size()] != ':') continue;
    if (http::equals_ignoring_case(line.substr(0, name.size()), name))
      return http::trim(line.substr(name.size() + 1, line.find('\r') - name.size() - 1));
  }
  return {};
}

// The time has whole seconds, so the sequence number orders the responses before and after a purge.
std::pair<std::int64_t, std::uint64_t> fetch_order(const CacheLookupResult& found) {
  if (!found.object) return {INT64_MIN, 0};
  return {found.object->meta().response_time_s, found.object->meta().fill_seq};
}

}  // namespace

// Returns true if a response cached under an unnormalized URL may have been invalidated.
//
// An unsafe request such as POST removes only the responses for its own spelling of the URL and for the
// normalized URL (RFC 9111 section 4.4). Responses for other spellings stay cached, so they are checked here.
//
// A response older than the edge's start counts as invalidated, because earlier invalidations are unknown.
bool CacheLookup::is_invalidated(const Object& object) const {
  if (request_state_.key.key_with_raw_target.empty()) return false;
  if (object.meta().response_time_s < context_.start_time_s()) return true;
  return context_.fills().invalidation_count(request_state_.hash) != 0 &&
         context_.store().was_invalidated(object);
}

// Returns true if the cached response may serve a cross-origin (CORS) request.
//
// A response cached for a same-origin request may lack Access-Control-Allow-Origin. It is usable only after a
// fetch has shown that the origin omits that header for cross-origin requests too. That finding applies to
// all URLs with the same directory and file extension.
bool CacheLookup::is_valid_for_cors(const Object& object) const {
  if (variant_key_.find("\norigin") != std::string::npos) return true;
  const std::string_view permission =
      find_header_value(stored_header_lines(object.head()), kAllowOriginHeader);
  if (!permission.empty())
    return permission == "*" || permission == request_state_.head().fields.value(http::FieldId::kOrigin);
  const std::uint64_t kind = CacheabilityPredictor::prediction_key(
      request_state_.key.text, CacheabilityPredictor::ClientType::kCrossOrigin);
  return context_.fills().cacheability_predictor().predict(kind) ==
         CacheabilityPredictor::Prediction::kUnshared;
}

CacheLookupResult CacheLookup::find() {
  variant_key_.clear();
  if (!request_state_.key.key_with_raw_target.empty()) variant_key_ = request_state_.key.key_with_raw_target;
  CacheLookupResult found =
      lookup_cached_response(context_.store(), cold_objects_, request_state_.key.text, request_state_.hash,
                             request_state_.head().fields, request_state_.worker_site_state().vary_policy,
                             context_.now_s(), variant_key_);
  seen_fetch_order_ = fetch_order(found);
  // Ignore a response that is invalidated, or that was cached for another site to which the host belonged
  // before.
  if (found.object && (found.object->meta().site != request_state_.site->id || is_invalidated(*found.object)))
    found.object.reset();
  const auto reject = [&found](http::MissReason reason) {
    found.object.reset();
    found.reason = reason;
    found.hit_for_miss = true;
    found.may_use_partial = false;
  };
  if (found.object && !request_state_.may_use_cached_response(found.object->meta()))
    reject(http::MissReason::kCookie);
  if (found.object && request_state_.head().fields.has(http::FieldId::kOrigin) &&
      !is_valid_for_cors(*found.object))
    reject(http::MissReason::kVaryMiss);
  return found;
}

bool CacheLookup::has_newer_response() const {
  std::string variant = request_state_.key.key_with_raw_target;
  const CacheLookupResult found =
      lookup_cached_response(context_.store(), cold_objects_, request_state_.key.text, request_state_.hash,
                             request_state_.head().fields, request_state_.worker_site_state().vary_policy,
                             context_.now_s(), variant);
  return fetch_order(found) > seen_fetch_order_;
}

CacheLookupResult CacheLookup::find_partial_response() const {
  std::string key;
  partial_response_key(this->key(), key);
  CacheLookupResult found;
  const auto is_dead = [&](const Object& object) {
    found.purge_result = context_.store().check_purges(object, request_state_.key.text, request_state_.hash);
    return found.purge_result.status == PurgeStatus::kHardPurged;
  };
  const auto is_foreign = [&](const Object& object) {
    return object.meta().site != request_state_.site->id ||
           (request_state_.head().fields.has(http::FieldId::kOrigin) && !is_valid_for_cors(object));
  };
  found.object = context_.store().find(hash_cache_key(key), key);
  if (found.object) {
    if (is_foreign(*found.object) || is_invalidated(*found.object)) return {};
    if (!is_dead(*found.object)) return found;
    context_.store().remove_purged(*found.object, found.purge_result);
  }
  for (const Ref<const Object>& cold_object : cold_objects_) {
    if (cold_object->key() != key || is_foreign(*cold_object) || is_dead(*cold_object)) continue;
    found.object = cold_object;
    return found;
  }
  return {};
}

stats::Tier CacheLookup::tier_holding_body(const Object& object) const {
  if (object.detached_body() != nullptr)
    return TieredStore::get_detached_body(object).is_on_ssd() ? stats::Tier::kSsd : stats::Tier::kRam;
  for (const Ref<const Object>& cold_object : cold_objects_) {
    if (cold_object.get() == &object)
      return object.is_stored_in_cold_tier() ? stats::Tier::kSsd : stats::Tier::kMemcached;
  }
  return stats::Tier::kRam;
}

bool CacheLookup::should_try_cold_lookup_once(unsigned kind, std::uint64_t hash) {
  if ((tried_ & kind) != 0) return false;
  tried_ |= kind;
  return context_.store().may_be_in_cold_tier(hash);
}

bool CacheLookup::should_query_cold_tiers(const CacheLookupResult& miss) {
  if (!context_.store().has_cold_tier()) return false;
  if (miss.absent) {
    const bool is_primary = variant_key_ == request_state_.key.key_with_raw_target;
    cold_key_.assign(key());
    cold_hash_ = variant_key_.empty() ? request_state_.hash : hash_cache_key(cold_key_);
    if (should_try_cold_lookup_once(is_primary ? kPrimary : kVariant, cold_hash_)) return true;
  }
  if (!miss.may_use_partial || !request_state_.is_range_request()) return false;
  partial_response_key(key(), cold_key_);
  cold_hash_ = hash_cache_key(cold_key_);
  return !context_.store().find(cold_hash_, cold_key_) && should_try_cold_lookup_once(kPart, cold_hash_);
}

bool CacheLookup::start_cold_lookup(Step next) {
  const std::uint32_t generation = context_.fills().invalidation_count(request_state_.hash);
  ColdTierLookup& own = context_.acquire_cold_lookup();
  std::shared_ptr<Fill> shared = context_.cold_lookups().join_or_register_lookup(
      cold_hash_, generation, context_.fill_dispatcher(), &own);
  resume_step_ = Step::kWait;  // makes resume() a no-op if the lookup completes synchronously
  if (shared) {
    context_.release_cold_lookup(own);
    // Another request is already reading this key from SSD or memcached, so wait for its result.
    // join_as_leader() is used only to keep this request out of the gauge of collapsed origin fetches.
    if (shared_lookup_.join_as_leader(std::move(shared))) try_take_shared_lookup_result();
  } else {
    own_lookup_ = &own;
    own.start(*this, request_state_.worker_site_state().store_policy, cold_hash_, cold_key_,
              request_state_.hash, generation);
  }
  resume_step_ = next;
  return is_waiting();
}

void CacheLookup::on_cold_lookup_done(Ref<const Object> object) {
  own_lookup_ = nullptr;
  if (object) cold_objects_.push_back(std::move(object));
  runner_.resume(resume_step_);
}

void CacheLookup::on_fill_progress() {
  if (try_take_shared_lookup_result()) runner_.resume(resume_step_);
}

// Takes over the result of another request's cold-tier lookup. Returns false if that lookup is still running.
bool CacheLookup::try_take_shared_lookup_result() {
  const Fill::Result result = shared_lookup_.fill_status().result;
  if (result == Fill::Result::kPending) return false;
  if (result == Fill::Result::kRevalidated) cold_objects_.push_back(shared_lookup_.fill().published_object());
  shared_lookup_.leave();
  return true;
}

void CacheLookup::reset() {
  shared_lookup_.leave();
  if (own_lookup_ != nullptr) std::exchange(own_lookup_, nullptr)->detach_requester();
  variant_key_.clear();
  cold_objects_.clear();
  tried_ = 0;
}

}  // namespace meridian::edge

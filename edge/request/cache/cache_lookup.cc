#include "edge/request/cache/cache_lookup.h"

#include <algorithm>
#include <utility>

#include "edge/store/stored_head.h"

namespace meridian::edge {
namespace {

// A request asks the cold tiers once for each of these keys.
constexpr unsigned kPrimary = 1;
constexpr unsigned kVariant = 2;
constexpr unsigned kPart = 4;

// Returns the value of the first field with this name, or an empty view.
std::string_view value_in(std::string_view lines, std::string_view name) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    if (line.size() <= name.size() || line[name.size()] != ':') continue;
    if (http::equals_ignoring_case(line.substr(0, name.size()), name))
      return http::trim(line.substr(name.size() + 1, line.find('\r') - name.size() - 1));
  }
  return {};
}

}  // namespace

// An unsafe request removes what it finds under its own spelling and the normal one (RFC 9111 section 4.4).
// Other spellings are checked by their age. Removals from before the edge's start are unknown.
bool CacheLookup::is_invalidated(const Object& object) const {
  if (facts_.key.spelled.empty()) return false;
  if (object.meta().response_time_s < context_.began_s()) return true;
  return context_.fills().generation(facts_.hash) != 0 && context_.store().was_invalidated(object);
}

// Returns true if the response suits a cross-origin request. One that was stored for a same-origin request
// may lack Access-Control-Allow-Origin, so the origin is asked once for each kind of URL whether it sends it.
bool CacheLookup::is_readable(const Object& object) const {
  if (variant_.find("\norigin") != std::string::npos) return true;
  const std::string_view permission = value_in(lines_of(object.head()), kPermissionField);
  if (!permission.empty())
    return permission == "*" || permission == facts_.head().fields.value(http::FieldId::kOrigin);
  const std::uint64_t kind = AnswerKinds::kind_of(facts_.key.text, AnswerKinds::Asker::kOtherSite);
  return context_.fills().kinds().last(kind) == AnswerKinds::Last::kAlone;
}

Lookup CacheLookup::find() {
  variant_.clear();
  if (!facts_.key.spelled.empty()) variant_ = facts_.key.spelled;
  Lookup found = look_up(context_.store(), recalled_, facts_.key.text, facts_.hash, facts_.head().fields,
                         facts_.use().vary_policy, context_.now_s(), variant_);
  // A host may have moved here from another site, whose responses must not be served.
  if (found.object && (found.object->meta().site != facts_.site->id || is_invalidated(*found.object)))
    found.object.reset();
  const auto reject = [&found](http::MissReason reason) {
    found.object.reset();
    found.reason = reason;
    found.hit_for_miss = true;
    found.parts = false;
  };
  if (found.object && !facts_.may_have(found.object->meta())) reject(http::MissReason::kCookie);
  if (found.object && facts_.head().fields.has(http::FieldId::kOrigin) && !is_readable(*found.object))
    reject(http::MissReason::kVaryMiss);
  return found;
}

Lookup CacheLookup::find_part() const {
  std::string key;
  part_key(this->key(), key);
  Lookup found;
  const auto is_dead = [&](const Object& object) {
    found.judged = context_.store().judge(object, facts_.key.text, facts_.hash);
    return found.judged.verdict == Judgement::kDead;
  };
  const auto is_foreign = [&](const Object& object) { return object.meta().site != facts_.site->id; };
  found.object = context_.store().find(hash_of_key(key), key);
  if (found.object) {
    if (is_foreign(*found.object) || is_invalidated(*found.object)) return {};
    if (!is_dead(*found.object)) return found;
    context_.store().drop_dead(*found.object, found.judged);
  }
  for (const Ref<const Object>& recalled : recalled_) {
    if (recalled->key() != key || is_foreign(*recalled) || is_dead(*recalled)) continue;
    found.object = recalled;
    return found;
  }
  return {};
}

stats::Tier CacheLookup::tier_of(const Object& object) const {
  if (object.detached_body() != nullptr)
    return Store::detached_body_of(object).on_ssd() ? stats::Tier::kSsd : stats::Tier::kRam;
  for (const Ref<const Object>& recalled : recalled_) {
    if (recalled.get() == &object)
      return object.has_cold_copy() ? stats::Tier::kSsd : stats::Tier::kMemcached;
  }
  return stats::Tier::kRam;
}

bool CacheLookup::is_untried(unsigned kind, std::uint64_t hash) {
  if ((tried_ & kind) != 0) return false;
  tried_ |= kind;
  return context_.store().may_recall(hash);
}

bool CacheLookup::wants_cold_lookup(const Lookup& miss) {
  if (!context_.store().has_cold()) return false;
  if (miss.absent) {
    const bool is_primary = variant_ == facts_.key.spelled;
    cold_key_.assign(key());
    cold_hash_ = variant_.empty() ? facts_.hash : hash_of_key(cold_key_);
    if (is_untried(is_primary ? kPrimary : kVariant, cold_hash_)) return true;
  }
  if (!miss.parts || !facts_.wants_range()) return false;
  part_key(key(), cold_key_);
  cold_hash_ = hash_of_key(cold_key_);
  return !context_.store().find(cold_hash_, cold_key_) && is_untried(kPart, cold_hash_);
}

bool CacheLookup::start_cold_lookup(Step next) {
  const std::uint32_t generation = context_.fills().generation(facts_.hash);
  Recall& own = context_.take_recall();
  std::shared_ptr<Fill> shared =
      context_.recalls().join_or_begin(cold_hash_, generation, context_.board(), &own);
  resume_step_ = Step::kWait;  // for an answer inside the call
  if (shared) {
    context_.give_recall(own);
    // The request subscribes as a leader, because the gauge of followers counts only origin fetches.
    if (shared_recall_.lead(std::move(shared))) take_shared_recall();
  } else {
    recall_ = &own;
    own.start(*this, facts_.use().store_policy, cold_hash_, cold_key_, facts_.hash, generation);
  }
  resume_step_ = next;
  return is_waiting();
}

void CacheLookup::on_recalled(Ref<const Object> object) {
  recall_ = nullptr;
  if (object) recalled_.push_back(std::move(object));
  runner_.resume(resume_step_);
}

void CacheLookup::on_fill_progress() {
  if (take_shared_recall()) runner_.resume(resume_step_);
}

// Returns false if the other request's lookup is still running.
bool CacheLookup::take_shared_recall() {
  const Fill::Result result = shared_recall_.view().result;
  if (result == Fill::Result::kPending) return false;
  if (result == Fill::Result::kRevalidated) recalled_.push_back(shared_recall_.fill().object());
  shared_recall_.leave();
  return true;
}

void CacheLookup::reset() {
  shared_recall_.leave();
  if (recall_ != nullptr) std::exchange(recall_, nullptr)->forget();
  variant_.clear();
  recalled_.clear();
  restarts_ = tried_ = 0;
}

}  // namespace meridian::edge

#include "edge/request/cache/dictionary_lookup.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "edge/store/body_note.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/coding/dictionary_fields.h"
#include "lib/http/pattern.h"
#include "lib/wire/ring.h"

namespace meridian::edge {
namespace {

// A delta tells of the old copy too, so the client must have access to that. A signature for one URL says
// nothing of another.
bool has_access_to(std::string_view target, const RequestFacts& facts) {
  const SiteAccess* const access = facts.site->access.get();
  if (access == nullptr) return true;
  PathReadings readings;
  std::vector<std::uint32_t> entries;
  return access->find(target, readings, entries) &&
         std::all_of(entries.begin(), entries.end(), [&](std::uint32_t entry) {
           return facts.fulfilled != nullptr && !access->at(entry).requirement.signature_keys &&
                  std::binary_search(facts.fulfilled->begin(), facts.fulfilled->end(), entry);
         });
}

}  // namespace

DictionaryLookup::~DictionaryLookup() {
  if (recall_ != nullptr) recall_->forget();
}

bool DictionaryLookup::search(std::string_view target, std::function<void()> done) {
  if (http::make_key(facts_.key.scheme(), facts_.key.authority(), target, facts_.use().uri_policy, key_) !=
          http::UriError::kNone ||
      !http::matches_pattern(facts_.site->config.deltas, key_.path().substr(0, key_.path().find('?'))) ||
      !has_access_to(target, facts_))
    return true;
  look_in_ram();
  if (found_) return true;
  done_ = std::move(done);
  const std::string& key = variant_.empty() ? key_.text : variant_;
  const std::uint64_t hash = hash_of_key(key);
  if (!context_.store().may_recall(hash)) return !ask_owner();
  const std::uint64_t primary_hash = hash_of_key(key_.text);
  const std::uint32_t generation = context_.fills().generation(primary_hash);
  Recall& recall = context_.take_recall();
  if (context_.recalls().join_or_begin(hash, generation, context_.board(), &recall)) {
    // Another request reads it now. This one does without.
    context_.give_recall(recall);
    return true;
  }
  recall_ = &recall;
  recall.start(*this, facts_.use().store_policy, hash, key, primary_hash, generation);
  return false;
}

// As for a request that accepts no compression and offers no dictionary: hot copies vary by both.
void DictionaryLookup::look_in_ram() {
  http::FieldList fields = facts_.head().fields;
  fields.remove(http::FieldId::kAcceptEncoding);
  fields.remove(coding::kAvailableDictionary);
  variant_ = key_.spelled;
  take(look_up(context_.store(), {}, key_.text, hash_of_key(key_.text), fields, facts_.use().vary_policy,
               context_.now_s(), variant_)
           .object);
}

void DictionaryLookup::take(Ref<const Object> object) {
  if (!object || object->meta().status != 200 || object->meta().site != facts_.site->id ||
      plain_size(*object) > facts_.edge_config().compression.max_body_bytes)
    return;
  if (context_.store().judge(*object).verdict == Judgement::kDead) return;
  // A body that lies on SSD in chunks comes to RAM for the clients that follow.
  if (object->detached_body() != nullptr) return context_.store().note_detached_hit(object);
  found_ = std::move(object);
}

void DictionaryLookup::on_recalled(Ref<const Object> object) {
  recall_ = nullptr;
  take(std::move(object));
  if (found_ || !ask_owner()) end();
}

// Returns whether an answer will come.
bool DictionaryLookup::ask_owner() {
  const RegionRing* const region = facts_.view->peers ? facts_.view->peers->table().own() : nullptr;
  if (region == nullptr || region->edges.empty()) return false;
  const std::uint16_t owner =
      region->edges[region->ring.owner(wire::Ring::hash_of(key_.text), context_.loop().wall_ms())];
  if (owner == RegionRing::kSelf) return false;
  fetch_ = std::make_unique<EarlyFetch>(context_, [this](EarlyFetch::Outcome) {
    look_in_ram();
    end();
  });
  wire::HotObject wanted;
  wanted.url.append(key_.scheme()).append("://").append(key_.authority()).append(key_.target());
  return fetch_->start(wanted, owner, EarlyFetch::Keys::kAny) == EarlyFetch::Outcome::kRuns;
}

// Not inside the call of whoever has answered.
void DictionaryLookup::end() {
  context_.loop().at_end_of_turn([this, here = std::weak_ptr<bool>(here_)] {
    if (!here.expired()) std::exchange(done_, nullptr)();
  });
}

}  // namespace meridian::edge

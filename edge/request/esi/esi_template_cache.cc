#include "edge/request/esi/esi_template_cache.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace meridian::edge {
namespace {

constexpr std::size_t kMaxEsiTemplates = 8192;
constexpr std::size_t kMaxEsiTemplateBytes = std::size_t{32} << 20U;
constexpr std::int64_t kEsiSweepMs = 1000;

std::size_t memory_of(const http::EsiDocument& document) {
  std::size_t bytes = document.ranges.capacity() * sizeof(http::EsiDocument::TextRange);
  for (const http::EsiInclude& include : document.includes)
    bytes += sizeof(include) + include.src.size() + include.alt.size();
  return bytes;
}

}  // namespace

EsiTemplateCache::EsiTemplateCache(LoopContext& context)
    : context_(context), sweep_timer_(context.loop(), [this] { sweep(); }) {}

std::shared_ptr<const EsiTemplate> EsiTemplateCache::find(const Object& object) {
  const auto found = index_.find(&object.original());
  if (found == index_.end()) return nullptr;
  entries_.splice(entries_.begin(), entries_, found->second);
  return found->second->parsed;
}

void EsiTemplateCache::insert(Ref<const Object> object, std::shared_ptr<const EsiTemplate> parsed,
                              std::size_t copied_bytes) {
  const Object* const key = &object->original();
  const std::size_t bytes = copied_bytes + memory_of(parsed->document);
  const std::size_t max_bytes = std::min<std::size_t>(
      kMaxEsiTemplateBytes, context_.worker_share(context_.memory_limits().esi_template_bytes));
  if (bytes > max_bytes || index_.contains(key) || !context_.store().has_same_object_in_ram(*key)) return;
  while (entries_.size() >= kMaxEsiTemplates || bytes_ + bytes > max_bytes) erase(std::prev(entries_.end()));
  entries_.push_front({std::move(object), std::move(parsed), bytes});
  index_.emplace(key, entries_.begin());
  bytes_ += bytes;
  if (!sweep_timer_.is_armed()) sweep_timer_.arm(kEsiSweepMs);
}

void EsiTemplateCache::erase(Entries::iterator entry) {
  bytes_ -= entry->bytes;
  index_.erase(&entry->object->original());
  entries_.erase(entry);
}

void EsiTemplateCache::sweep() {
  for (auto next = entries_.begin(); next != entries_.end();) {
    const auto entry = next++;
    if (!context_.store().has_same_object_in_ram(*entry->object)) erase(entry);
  }
  if (!entries_.empty()) sweep_timer_.arm(kEsiSweepMs);
}

}  // namespace meridian::edge

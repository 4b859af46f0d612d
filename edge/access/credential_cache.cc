#include "edge/access/credential_cache.h"

namespace meridian::edge {
namespace {

std::size_t estimate_memory_bytes(const wire::Json& json) {
  std::size_t bytes = sizeof(json) + json.text().size();
  for (const std::string& name : json.member_names()) bytes += sizeof(std::string) + name.size();
  for (const wire::Json& item : json.items()) bytes += estimate_memory_bytes(item);
  return bytes;
}

// Estimates a cache entry's memory use. The URL patterns were parsed from the cache key `name`, so their text
// is at most as long as `name`.
std::size_t estimate_memory_bytes(std::string_view name, const VerifiedCredential& verified) {
  constexpr std::size_t kOfTable = 96;
  const std::size_t patterns = verified.grant.urls.size() * sizeof(signing::UrlPattern);
  return kOfTable + sizeof(VerifiedCredential) + name.size() + (patterns == 0 ? 0 : patterns + name.size()) +
         (verified.claims ? estimate_memory_bytes(*verified.claims) : 0) +
         (verified.signer_header ? estimate_memory_bytes(*verified.signer_header) : 0);
}

}  // namespace

const VerifiedCredential* CredentialCache::find(std::string_view name, std::uint64_t max_bytes) {
  if (const auto found = young_.find(name); found != young_.end()) return &found->second;
  const auto found = old_.find(name);
  if (found == old_.end()) return nullptr;
  VerifiedCredential verified = std::move(found->second);
  old_.erase(found);
  return &add(name, std::move(verified), max_bytes);
}

const VerifiedCredential& CredentialCache::add(std::string_view name, VerifiedCredential verified,
                                               std::uint64_t max_bytes) {
  const std::size_t bytes = estimate_memory_bytes(name, verified);
  if (young_bytes_ + bytes > max_bytes / 2) {
    if (!old_.empty()) ++overflows_;
    old_.clear();
    old_.swap(young_);
    young_bytes_ = 0;
  }
  const auto [entry, is_new] = young_.emplace(name, std::move(verified));
  if (is_new) young_bytes_ += bytes;
  return entry->second;
}

}  // namespace meridian::edge

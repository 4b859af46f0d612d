#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// Types and JSON serialization for purges, shared by the API, the control plane's log and the edges. A purge
// is identified only by the sequence number of its log entry. All its targets take effect at the same time.
namespace meridian::wire {

class JsonObjectReader;

enum class PurgeScope : std::uint8_t { kUrl, kPrefix, kTag, kSite, kAll };
enum class PurgeMode : std::uint8_t {
  kHard,  // matching objects are removed

  // Matching objects become stale. They may be served during revalidation if the site's policy allows it.
  kSoft,
};
std::string_view name_of(PurgeScope scope);
std::string_view name_of(PurgeMode mode);

// The target of a purge. In JSON it is {"url": U}, {"prefix": U}, {"tag": T}, {"site": S} or {"all": true}.
// The first three may also have "site", which restricts them to that site's objects.
struct PurgeTarget {
  PurgeScope scope = PurgeScope::kUrl;
  // The URL, prefix, tag or site to purge, depending on `scope`:
  //   kUrl: "http(s)://host[:port]/path[?query]", normalized as by http::make_cache_key().
  //     Matches all variants of exactly this URL. If a site drops or sorts query parameters,
  //     the edge does the same before comparing.
  //   kPrefix: such a URL, cut anywhere after the host's "/". Matches every key with this prefix.
  //   kTag: a Surrogate-Key or Cache-Tag value, case-sensitive.
  //   kSite: the site's name.
  //   kAll: empty.
  std::string value;
  std::string site;  // restricts kUrl, kPrefix and kTag to one site; empty means all sites
  bool operator==(const PurgeTarget&) const = default;
};

struct Purge {
  PurgeMode mode = PurgeMode::kHard;
  std::vector<PurgeTarget> targets;
  // The SHA-256 (64 hex digits) of a secret that the purging client chose, or empty. Lets that client verify
  // its purge: if a later request presents the secret, the edge reveals whether the response predates the
  // purge (peer_headers.h).
  std::string challenge = {};
  bool operator==(const Purge&) const = default;
};

inline constexpr std::size_t kMaxPurgeUrlBytes = 8192;
inline constexpr std::size_t kMaxPurgeTagBytes = 1024;
inline constexpr std::size_t kMaxSiteBytes = 255;
// Largest size of one purge as JSON. An edge writes the whole purge to its journal before it acknowledges it.
inline constexpr std::size_t kMaxPurgeBytes = 48 * 1024;
// Maximum number of targets in one purge request. A large request is split into several purges of at most
// kMaxPurgeBytes.
inline constexpr std::size_t kMaxPurgeTargets = 10'000;

// Returns {"mode": "hard", "targets": [...]}, with "challenge" if it is set.
std::string serialize(const Purge& purge);
// Parses a purge strictly; the error names any unknown member or invalid value. A program that cannot parse a
// purge in the log must not skip it, but treat it as a purge of everything.
[[nodiscard]] Result<Purge> parse_purge(const Json& json);
[[nodiscard]] Result<Purge> parse_purge(std::string_view text);
// Parses one target; `path` is its name in errors.
[[nodiscard]] Result<PurgeTarget> parse_purge_target(const Json& json, const std::string& path);
void write(const PurgeTarget& target, JsonWriter& to);

// Reads the "challenge" member of a purge. Returns "" if it is absent.
std::string read_purge_challenge(JsonObjectReader& fields);

// Returns true if `tag` is a valid purge tag: visible ASCII without commas. Cached objects never have invalid
// tags.
bool is_valid_purge_tag(std::string_view tag);

// The properties of a cached object that purges are matched against.
struct PurgeableObject {
  std::string_view key;  // the cache key: "scheme://host[:port]/path[?query]"
  std::string_view site;
  std::span<const std::string_view> tags;
};
// Returns true if the purge target matches the cached object. The edge's purge index must give the same
// results.
bool purge_matches_object(const PurgeTarget& target, const PurgeableObject& subject);
bool purge_matches_object(const Purge& purge, const PurgeableObject& subject);

// The header in which an edge that forwards a purge names the client, for the audit log.
inline constexpr std::string_view kPurgeClientField = "Meridian-Client";
inline constexpr std::size_t kMaxPurgeClientBytes = 64;

// Splits a purge into several, with the targets in the same order, so that each serialises to at most
// kMaxPurgeBytes.
std::vector<Purge> split_purge(Purge purge);

}  // namespace meridian::wire

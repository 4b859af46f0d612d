#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// Purges, as operators request them, as the log stores them, and as edges receive them. Pure functions. A
// purge is identified only by its sequence number, that of its log entry. All its targets take effect at the
// same time.
namespace meridian::wire {

class JsonObjectReader;

enum class PurgeScope : std::uint8_t { kUrl, kPrefix, kTag, kSite, kAll };
enum class PurgeMode : std::uint8_t {
  kHard,  // matching objects are removed
  // Matching objects become stale: they are served while they are revalidated, as far as the site's policy
  // lets.
  kSoft,
};
std::string_view name_of(PurgeScope scope);
std::string_view name_of(PurgeMode mode);

// The target of a purge. As JSON {"url": U}, {"prefix": U}, {"tag": T}, {"site": S} or {"all": true}; beside
// the first three, "site" restricts the target to objects of that site.
struct PurgeTarget {
  PurgeScope scope = PurgeScope::kUrl;
  // kUrl: "http(s)://host[:port]/path[?query]" in the normal form of http::make_key(). Matches all variants
  // of
  //   this url, and no other query. If a site drops or sorts query parameters, the edge does the same to this
  //   url before it compares.
  // kPrefix: the same form, ending anywhere after the host's "/". Matches every key that begins with it.
  // kTag: as in Surrogate-Key and Cache-Tag, case-sensitive. kSite: the site's name. kAll: empty.
  std::string value;
  std::string site;  // of kUrl, kPrefix and kTag; empty: any
  bool operator==(const PurgeTarget&) const = default;
};

struct Purge {
  PurgeMode mode = PurgeMode::kHard;
  std::vector<PurgeTarget> targets;
  // SHA-256, as 64 hex digits, of a secret of the client that purges. Edges tell a client that sends the
  // secret how old a response is relative to purges (hop.h). Empty: edges tell no client.
  std::string challenge = {};
  bool operator==(const Purge&) const = default;
};

inline constexpr std::size_t kMaxPurgeUrlBytes = 8192;
inline constexpr std::size_t kMaxPurgeTagBytes = 1024;
inline constexpr std::size_t kMaxSiteBytes = 255;
// Largest size of one purge as JSON. An edge writes the whole purge to its journal before it acknowledges it.
inline constexpr std::size_t kMaxPurgeBytes = 48 * 1024;
// Largest number of targets in one request. The request becomes as many purges as its size requires.
inline constexpr std::size_t kMaxPurgeTargets = 10'000;

// {"mode": "hard", "targets": [...]}, perhaps with "challenge"
std::string serialize(const Purge& purge);
// Strict: an unknown name, or an invalid value, is refused with a sentence that names it. A program that
// cannot parse a purge in the log must not skip it, but treat it as a purge of everything.
[[nodiscard]] Result<Purge> parse_purge(const Json& json);
[[nodiscard]] Result<Purge> parse_purge(std::string_view text);
// Parses one target; `path` is its name in errors.
[[nodiscard]] Result<PurgeTarget> parse_purge_target(const Json& json, const std::string& path);
void write(const PurgeTarget& target, JsonWriter& to);

// Reads the challenge next to the targets; "" if there is none.
std::string read_purge_challenge(JsonObjectReader& fields);

// Whether a text is a valid tag: visible ASCII without a comma. No object has an invalid tag.
bool is_purge_tag(std::string_view tag);

// The properties of an object that purges refer to.
struct PurgeableObject {
  std::string_view key;  // "scheme://host[:port]/path[?query]"
  std::string_view site;
  std::span<const std::string_view> tags;
};
// Whether a target matches an object. The index that an edge uses for lookups must give the same results.
bool matches(const PurgeTarget& target, const PurgeableObject& subject);
bool matches(const Purge& purge, const PurgeableObject& subject);

// The header in which an edge that forwards a purge names the client, for the audit log.
inline constexpr std::string_view kPurgeClientField = "Meridian-Client";
inline constexpr std::size_t kMaxPurgeClientBytes = 64;

// Splits a purge into several, with the targets in the same order, so that each serialises to at most
// kMostPurgeBytes.
std::vector<Purge> split_purge(Purge purge);

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/limits/key_count.h"
#include "lib/http/message.h"
#include "lib/net/address.h"
#include "lib/wire/json.h"

namespace meridian::edge::limits {

// One `limit` of a site, in the form that requests need. Immutable once its site is made.
class RateLimit {
 public:
  // The limits of a site. `rule`: the one that has set them; nullptr: the site itself has.
  static std::vector<RateLimit> build_for_site(const config::SiteConfig& site,
                                               const config::RuleConfig* rule);

  // When a request meets the limit: at once, when its claims are verified, or before the origin is asked.
  enum class Stage : std::uint8_t { kRequest, kVerified, kFetch };
  // The facts about a request that a limit can use.
  struct RequestAttributes {
    const SocketAddress& client;
    const http::FieldList& fields;
    std::string_view path;     // in normal form, without the query; only needed if needs_path()
    const wire::Json* claims;  // nullptr: none were verified
  };

  // Limits with the same id share their counts.
  std::uint64_t id() const { return id_; }
  // The path patterns of the limit's rule, in the form that matches normalised paths. Empty: all paths.
  const std::vector<std::string>& paths() const { return paths_; }
  void set_paths(const std::vector<std::string>& paths) { paths_ = paths; }
  Stage stage() const { return stage_; }
  bool needs_path() const;
  bool exempts(const SocketAddress& client) const;
  // The same in every edge, and after a reload. Uses the memory of `scratch`.
  std::uint64_t compute_key(const RequestAttributes& subject, std::string& scratch) const;

  const std::string& name() const { return name_; }
  const wire::RateLimitQuota& quota() const { return quota_; }
  bool is_regional() const { return config_.across == config::RateLimitScope::kRegion; }
  bool is_enforced() const { return config_.enforce; }
  // Appends the field lines that tell a client of this limit, unless it is hidden
  // (draft-ietf-httpapi-ratelimit-headers).
  void append_headers(const QuotaStatus& standing, std::string& lines) const;

 private:
  enum class KeySource : std::uint8_t { kClient, kHeader, kClaim, kPath };
  struct KeyPart {
    KeySource by;
    std::string name;  // of the header or claim
  };
  RateLimit(const config::LimitConfig& config, std::string_view identity);

  config::LimitConfig config_;
  std::string name_;
  wire::RateLimitQuota quota_;
  std::vector<KeyPart> parts_;
  std::vector<std::string> paths_;
  Stage stage_ = Stage::kRequest;
  std::uint64_t id_ = 0;
  std::string policy_line_;
};

// Whether the edges of a region must tell each other what they count.
bool has_regional_limits(const config::EdgeConfig& config);

// Whole seconds, as header fields have them: a client that waits so long has waited long enough.
constexpr std::int64_t ceil_to_seconds(std::int64_t wait_ms) { return (wait_ms + 999) / 1000; }

}  // namespace meridian::edge::limits

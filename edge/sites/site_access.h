#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/access/path_readings.h"
#include "edge/access/requirement.h"
#include "edge/sites/guarded_paths.h"
#include "edge/sites/rule_set.h"
#include "lib/base/result.h"

namespace meridian::edge {

// All that a site and its rules require, and for which paths. Other keys of a rule match the path in the
// cache key; a requirement matches every path that an app may read from the request. Immutable.
class SiteAccessPolicy {
 public:
  // nullptr: nothing is required. `rules` may be nullptr; `reach`: see make_requirement().
  [[nodiscard]] static Result<std::shared_ptr<const SiteAccessPolicy>> make(
      const config::SiteConfig& site, std::shared_ptr<const RuleSet> rules,
      const std::shared_ptr<const OutboundAddressRules>& reach, KeySourceRegistry& book);
  SiteAccessPolicy(const SiteAccessPolicy&) = delete;
  SiteAccessPolicy& operator=(const SiteAccessPolicy&) = delete;

  struct Entry {
    AccessRequirement requirement;
    const config::RuleConfig* rule = nullptr;  // the rule whose conditions must hold; nullptr: there are none
  };
  // Sets `to` to the numbers of the entries for this target, ascending. False: the path is ambiguous.
  bool find(std::string_view target, PathInterpretations& readings, std::vector<std::uint32_t>& to) const;
  const Entry& at(std::uint32_t entry) const { return entries_[entry]; }

  // The same on edges that require the same, wherever they keep their files.
  const std::string& digest() const { return digest_; }
  // Whether the origin is told a client's identity in this header. CGI makes "X-User" and "X_User" the same.
  bool is_identity_header(std::string_view name) const;
  bool has_identity_headers() const { return !identity_headers_.empty(); }
  // A target or URL without the parameters that may hold credentials, for logs.
  std::string without_credentials(std::string_view url) const;

 private:
  SiteAccessPolicy() = default;
  void collect_credential_names(const config::RequireConfig& require);

  std::shared_ptr<const RuleSet> rules_;
  std::vector<Entry> entries_;
  GuardedPaths paths_{std::vector<PathPatterns::Pattern>()};
  std::string digest_;
  std::vector<std::string_view> identity_headers_;  // views of the entries, as the next ones
  std::vector<std::string_view> parameters_;
};

}  // namespace meridian::edge

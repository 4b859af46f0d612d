#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "edge/sites/rule_set.h"
#include "edge/sites/site.h"
#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "origin/upstream/health_board.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// The sites of one table with their rules applied. Each combination of rules that a request meets is made
// once, for all workers.
class EffectiveSiteCache {
 public:
  // Origins whose options did not change keep their state from `previous`, which may be nullptr.
  // `health`: see SiteTable::make().
  EffectiveSiteCache(std::shared_ptr<const OutboundAddressRules> reach, const EffectiveSiteCache* previous,
                     std::shared_ptr<upstream::ServerHealthRegistry> health);

  // The files that the sites of the table have read.
  SiteFileCache& files() { return files_; }
  // Makes the origins that rules of this site name, and reads their files, so that what is wrong with them is
  // found at the start.
  [[nodiscard]] Result<void> preload_rules(const Site& site);
  // `match`: of a request for `site`.
  [[nodiscard]] Result<std::shared_ptr<const Site>> get_or_build(const Site& site,
                                                                 const RuleSet::Match& match);
  // The site's own origins, and those of its rules.
  std::vector<upstream::TargetState> target_states(const Site& site) const EXCLUDES(mutex_);
  // The same by url; what has the same one is counted together.
  std::vector<upstream::TargetState> origin_states(const Site& site) const {
    return site.rules ? merge_by_url(target_states(site)) : target_states(site);
  }
  // Origins that rules name besides those of their sites, as far as they have been made.
  std::vector<std::shared_ptr<upstream::SharedGroup>> rule_origin_groups() const EXCLUDES(mutex_);
  static std::vector<upstream::TargetState> merge_by_url(std::vector<upstream::TargetState> targets);

 private:
  struct Origins {
    upstream::GroupOptions options;
    std::shared_ptr<upstream::SharedGroup> group;
  };
  // More combinations than these are made anew each time: a site with so many has rules that hardly any two
  // requests share.
  static constexpr std::size_t kMaxMade = 20'000;

  [[nodiscard]] Result<std::shared_ptr<upstream::SharedGroup>> origin_group_for(
      const Site& site, const upstream::GroupOptions& options) EXCLUDES(mutex_);

  const std::shared_ptr<const OutboundAddressRules> address_rules_;
  const std::shared_ptr<upstream::ServerHealthRegistry> health_;
  const std::vector<Origins> previous_origins_;
  SiteFileCache files_;
  // Guards the sites made so far. Held to look one up and to add one; a worker asks once for each
  // combination.
  mutable Mutex mutex_;
  std::vector<Origins> origins_ GUARDED_BY(mutex_);
  std::unordered_map<std::string, std::shared_ptr<const Site>> cached_sites_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

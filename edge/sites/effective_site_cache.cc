#include "edge/sites/effective_site_cache.h"

#include <algorithm>
#include <iterator>

#include "config/site_overrides.h"
#include "edge/access/path_interpretations.h"

namespace meridian::edge {
namespace {

std::string rule_combination_key(const Site& site, const RuleSet::Match& match) {
  std::string name = std::to_string(site.id);
  for (const std::uint32_t rule : match.rules) name.append(" ").append(std::to_string(rule));
  if (match.is_selective) name += " selective";
  for (const std::uint32_t rule : match.added_limits) name.append(" limit ").append(std::to_string(rule));
  return name;
}

// Appends the rule's rate limits, skipping those already in `to` so that a request counts once per limit.
void append_rule_limits(const config::RuleConfig& rule, const config::SiteConfig& site,
                        std::vector<limits::RateLimit>& to) {
  std::vector<std::string> paths;
  for (const std::string& path : rule.paths) {
    for (std::string& reading : normalize_path_pattern(path)) paths.push_back(std::move(reading));
  }
  for (limits::RateLimit& limit :
       limits::RateLimit::build_for_site(config::apply_rules_to_site(site, {&rule}), &rule)) {
    const auto is_same = [&](const limits::RateLimit& other) { return other.id() == limit.id(); };
    if (std::any_of(to.begin(), to.end(), is_same)) continue;
    limit.set_paths(paths);
    to.push_back(std::move(limit));
  }
}

bool changes_origins(const config::SiteOverrides& settings) {
  return std::any_of(settings.keys.begin(), settings.keys.end(), [](const std::string& key) {
    return key == "origins" || key == "health_check" || key.starts_with("upstream.");
  });
}

void add_up(const upstream::TargetStateSnapshot& from, upstream::TargetStateSnapshot& to) {
  to.running += from.running;
  to.waiting += from.waiting;
  to += from;
  to.ejected = to.ejected || from.ejected;
  if (to.breaker == upstream::TargetStateSnapshot::Breaker::kClosed) to.breaker = from.breaker;
  if (from.health <= to.health) return;
  to.health = from.health;
  to.why_down = from.why_down;
  to.down_ms = from.down_ms;
}

}  // namespace

EffectiveSiteCache::EffectiveSiteCache(std::shared_ptr<const OutboundAddressRules> reach,
                                       const EffectiveSiteCache* previous,
                                       std::shared_ptr<upstream::ServerHealthRegistry> health)
    : address_rules_(std::move(reach)),
      health_(std::move(health)),
      previous_origins_([previous]() -> std::vector<Origins> {
        if (previous == nullptr) return {};
        const MutexLock lock(previous->mutex_);
        return previous->origins_;
      }()) {}

Result<void> EffectiveSiteCache::preload_rules(const Site& site) {
  for (std::uint32_t i = 0; i < site.rules->size(); ++i) {
    const config::SiteOverrides& settings = *site.rules->at(i).settings;
    if (!changes_origins(settings) && !settings.overrides_key("error_pages.directory")) continue;
    auto made =
        make_site(config::apply_rules_to_site(site.config, {&site.rules->at(i)}), address_rules_, files_);
    if (!made) return Failure(made.error());
    if (auto origins = origin_group_for(site, (*made)->origin_options); !origins)
      return Failure(origins.error());
  }
  return {};
}

Result<std::shared_ptr<const Site>> EffectiveSiteCache::get_or_build_site(const Site& site,
                                                                          const RuleSet::Match& match) {
  const std::string name = rule_combination_key(site, match);
  {
    const MutexLock lock(mutex_);
    if (const auto known = cached_sites_.find(name); known != cached_sites_.end()) return known->second;
  }
  std::vector<const config::RuleConfig*> rules;
  std::vector<std::string> redirect_paths;
  const config::RuleConfig* limiting = nullptr;
  for (const std::uint32_t rule : match.rules) {
    rules.push_back(&site.rules->at(rule));
    if (rules.back()->settings->overrides_key("redirect")) redirect_paths = rules.back()->paths;
    if (rules.back()->settings->overrides_key("limit")) limiting = rules.back();
  }
  auto made = make_site(config::apply_rules_to_site(site.config, rules), address_rules_, files_);
  if (!made) return Failure(made.error());
  std::shared_ptr<Site> outcome = *std::move(made);
  auto origins = origin_group_for(site, outcome->origin_options);
  if (!origins) return Failure(origins.error());
  outcome->origins = *std::move(origins);
  upstream::set_origin_budget_share(*outcome->origins, site.budget_share);
  outcome->series = site.series;
  outcome->access = site.access;
  outcome->applied_rule_set = site.rules;
  outcome->redirect_paths = std::move(redirect_paths);
  if (limiting != nullptr) {
    outcome->limits.clear();
    append_rule_limits(*limiting, site.config, outcome->limits);
  }
  for (const std::uint32_t rule : match.added_limits)
    append_rule_limits(site.rules->at(rule), site.config, outcome->limits);
  if (match.is_selective) outcome->selector = site.rules->cache_variant_key(match);
  outcome->serialized_match = site.rules->serialize_match(match);
  const MutexLock lock(mutex_);
  if (cached_sites_.size() >= kMaxCachedSites) cached_sites_.clear();
  return cached_sites_.emplace(name, std::move(outcome)).first->second;
}

Result<std::shared_ptr<upstream::SharedUpstreamGroup>> EffectiveSiteCache::origin_group_for(
    const Site& site, const upstream::UpstreamGroupOptions& options) {
  if (same_origin_options(site.origin_options, options)) return site.origins;
  const auto is_same = [&](const Origins& each) { return same_origin_options(each.options, options); };
  {
    const MutexLock lock(mutex_);
    const auto known = std::find_if(origins_.begin(), origins_.end(), is_same);
    if (known != origins_.end()) return known->group;
  }
  const auto before = std::find_if(previous_origins_.begin(), previous_origins_.end(), is_same);
  std::shared_ptr<upstream::SharedUpstreamGroup> group;
  if (before != previous_origins_.end()) {
    group = before->group;
  } else {
    auto made = upstream::make_shared_group(options, health_.get());
    if (!made) return made;
    group = *std::move(made);
  }
  const MutexLock lock(mutex_);
  // Search again, because another worker may have created the same origin group while the lock was released.
  const auto known = std::find_if(origins_.begin(), origins_.end(), is_same);
  if (known != origins_.end()) return known->group;
  origins_.push_back({options, group});
  return group;
}

std::vector<upstream::TargetStateSnapshot> EffectiveSiteCache::origin_target_states(const Site& site) const {
  std::vector<upstream::TargetStateSnapshot> states = upstream::snapshot_targets(*site.origins);
  if (!site.rules) return states;
  const MutexLock lock(mutex_);
  for (const Origins& origins : origins_) {
    if (origins.options.name != site.config.name) continue;
    std::vector<upstream::TargetStateSnapshot> more = upstream::snapshot_targets(*origins.group);
    std::move(more.begin(), more.end(), std::back_inserter(states));
  }
  return states;
}

std::vector<std::shared_ptr<upstream::SharedUpstreamGroup>> EffectiveSiteCache::rule_origin_groups() const {
  const MutexLock lock(mutex_);
  std::vector<std::shared_ptr<upstream::SharedUpstreamGroup>> groups;
  groups.reserve(origins_.size());
  for (const Origins& origins : origins_) groups.push_back(origins.group);
  return groups;
}

std::vector<upstream::TargetStateSnapshot> EffectiveSiteCache::merge_by_url(
    std::vector<upstream::TargetStateSnapshot> targets) {
  std::vector<upstream::TargetStateSnapshot> states;
  for (upstream::TargetStateSnapshot& target : targets) {
    const auto same =
        std::find_if(states.begin(), states.end(),
                     [&](const upstream::TargetStateSnapshot& each) { return each.url == target.url; });
    if (same == states.end())
      states.push_back(std::move(target));
    else
      add_up(target, *same);
  }
  return states;
}

}  // namespace meridian::edge

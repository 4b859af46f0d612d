#include "config/rules/path_guards.h"

#include <algorithm>

#include "config/fleet/flattening.h"
#include "config/schema/site_overrides.h"
#include "lib/base/work_budget.h"
#include "lib/http/url/path_interpretations.h"

namespace meridian::config {
namespace {

PathPatternMatcher matcher_of_paths(const std::vector<std::string>& paths) {
  std::vector<PathPatternMatcher::Pattern> patterns(paths.size());
  for (std::size_t i = 0; i < paths.size(); ++i) patterns[i].text = paths[i];
  return PathPatternMatcher(std::move(patterns));
}

}  // namespace

PathGuards::PathGuards(const SiteConfig& site) {
  std::vector<PathPatternMatcher::Pattern> paths;
  const auto add_all = [&](const SiteConfig& values, const RuleConfig& rule, const auto& sets) {
    if (values.require) add(Kind::kRequire, true, values, rule, paths);
    if (sets("deny")) add(Kind::kDeny, values.deny != DenyStatus::kOff, values, rule, paths);
    if (site.client_certificate.ca_file.empty()) return;
    if (sets("client_certificate.optional"))
      add(Kind::kCertificate, !values.client_certificate.is_optional, values, rule, paths);
    if (sets("client_certificate.names"))
      add(Kind::kCertificateNames, !values.client_certificate.names.empty(), values, rule, paths);
  };
  add_all(site, RuleConfig(), [](std::string_view) { return true; });
  for (const RuleConfig& rule : site.rules)
    add_all(rule.settings->values, rule,
            [&](std::string_view key) { return rule.settings->overrides_key(key); });
  paths_ = ProtectedPathMatcher(paths);
}

void PathGuards::add(Kind kind, bool is_on, const SiteConfig& values, const RuleConfig& rule,
                     std::vector<PathPatternMatcher::Pattern>& paths) {
  if ((!is_on && guards_.empty()) || is_over_budget()) return;
  const std::vector<std::string> all = {"*"};
  for (const std::string& path : rule.paths.empty() ? all : rule.paths)
    paths.push_back({path, static_cast<std::uint32_t>(guards_.size())});
  const RequireConfig require =
      kind == Kind::kRequire ? values.require.value_or(RequireConfig()) : RequireConfig();
  for (const auto* const list : {&rule.paths, &rule.when.paths, &rule.unless.paths, &require.except})
    patterns_.insert(patterns_.end(), list->begin(), list->end());
  RuleConditionConfig when = rule.when, unless = rule.unless;
  when.paths.clear(), unless.paths.clear();
  std::string demand;
  for (const FlatConfig& keys :
       {flatten_config(require), flatten_condition(when), flatten_condition(unless)}) {
    for (const auto& [key, value] : keys) demand.append(key).append("=").append(value) += '\n';
  }
  for (const std::string& name : values.client_certificate.names) demand.append(name) += '\n';
  guards_.push_back(
      {kind, std::move(demand), ExemptPaths(require.except),
       matcher_of_paths(rule.when.paths.empty() ? all : rule.when.paths), matcher_of_paths(rule.unless.paths),
       !is_on, has_conditions(when) || has_conditions(unless), rule.paths.empty() && rule.when.paths.empty(),
       require.forward || !when.query.empty() || !unless.query.empty()});
}

std::optional<std::vector<const PathGuards::Guard*>> PathGuards::guards_of(std::string_view target) const {
  const std::string_view path = target.substr(0, target.find('?'));
  http::UrlPathInterpretations readings;
  if (!readings.compute_for_path(path)) return std::nullopt;
  std::vector<std::uint32_t> found;
  paths_.find(readings.interpreted_paths(), found);
  std::vector<const Guard*> guards;
  for (const std::uint32_t index : found) {
    if (!spend_work(64 + guards.size(), "comparing guards")) return std::nullopt;
    const Guard& guard = guards_[index];
    if (guard.except.contains(path, readings.interpreted_paths()) || guard.unless.matches(path) ||
        !(guard.only.matches(path) || guard.only.matches(readings.most_normalized_path())))
      continue;
    // Requirements add up. Of the other settings, the last one holds.
    if (guard.kind != Kind::kRequire && !guard.is_conditional)
      std::erase_if(guards, [&](const Guard* earlier) { return earlier->kind == guard.kind; });
    if (!guard.lifts || guard.is_conditional) guards.push_back(&guard);
  }
  return guards;
}

bool PathGuards::is_bypassed(std::string_view from, std::string_view to, Options options) const {
  if (guards_.empty()) return false;
  const auto needed = guards_of(to);
  if (!needed) return true;
  const std::vector<const Guard*> passed = guards_of(from).value_or(std::vector<const Guard*>());
  const auto has_like = [](const std::vector<const Guard*>& list, const Guard& guard) {
    return std::ranges::any_of(list, [&](const Guard* each) {
      return !spend_work(8 + guard.demand.size() / 16, "comparing guards") ||
             (each->kind == guard.kind && each->lifts == guard.lifts && each->demand == guard.demand);
    });
  };
  return std::ranges::any_of(*needed, [&](const Guard* guard) {
    if (!spend_work(4 * passed.size(), "comparing guards")) return true;
    if (guard->lifts || (options.ignores_deny && guard->kind == Kind::kDeny) ||
        (options.ignores_require && guard->kind == Kind::kRequire && guard->only.matches(from)) ||
        (options.ignores_site_wide && guard->is_site_wide))
      return false;
    const auto lifts_only_for_source = [&](const Guard* each) {
      return each->lifts && each->kind == guard->kind && !has_like(*needed, *each);
    };
    return (options.is_other_resource && guard->reads_url) || !has_like(passed, *guard) ||
           std::ranges::any_of(passed, lifts_only_for_source);
  });
}

}  // namespace meridian::config

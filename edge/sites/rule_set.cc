#include "edge/sites/rule_set.h"

#include <algorithm>
#include <array>

#include "config/flattening.h"
#include "config/site_overrides.h"
#include "lib/base/hash.h"

namespace meridian::edge {
namespace {

// Configuration keys that affect neither the origin request nor the stored response. `cache.enabled` is among
// them because a request with caching disabled neither reads nor writes the cache.
constexpr std::array<std::string_view, 15> kClientFacingKeys = {"body_limit",
                                                                "cache.cache_status",
                                                                "cache.enabled",
                                                                "deny",
                                                                "error_pages.directory",
                                                                "limit",
                                                                "methods",
                                                                "purge",
                                                                "redirect",
                                                                "region_redirect.enabled",
                                                                "region_redirect.min_body",
                                                                "require",
                                                                "response_headers",
                                                                "shed",
                                                                "upgrade"};

bool affects_cached_response(const config::SiteOverrides& settings) {
  return std::any_of(settings.keys.begin(), settings.keys.end(), [](const std::string& key) {
    // `https.` and `client_certificate.` settings never affect a cached response. The latter can forward the
    // client's certificate to the origin, but such a request bypasses the cache.
    if (key.starts_with("https.") || key.starts_with("client_certificate.")) return false;
    return std::find(kClientFacingKeys.begin(), kClientFacingKeys.end(), key) == kClientFacingKeys.end();
  });
}

void append_keys(const config::FlatConfig& keys, std::string& to) {
  for (const auto& [key, value] : keys) to.append(key).append("=").append(value) += '\n';
}

std::string serialize_settings(const config::SiteOverrides& settings) {
  std::string text;
  append_keys(config::flatten_site_settings(settings), text);
  return text;
}

std::vector<PathPatternMatcher::Pattern> collect_path_patterns(const std::vector<config::RuleConfig>& rules) {
  std::vector<PathPatternMatcher::Pattern> patterns;
  for (std::uint32_t i = 0; i < rules.size(); ++i) {
    if (rules[i].paths.empty()) patterns.push_back({"*", i});
    for (const std::string& path : rules[i].paths) patterns.push_back({path, i});
  }
  return patterns;
}

bool limits_rate(const config::RuleConfig& rule) {
  return rule.settings->overrides_key("limit") && !rule.settings->values.limit.empty();
}

bool demands_certificate(const config::RuleConfig& rule) {
  const config::ClientCertificateConfig& wanted = rule.settings->values.client_certificate;
  return !rule.paths.empty() &&
         ((rule.settings->overrides_key("client_certificate.optional") && !wanted.is_optional) ||
          !wanted.names.empty());
}

bool sets_limit_by_path(const config::RuleConfig& rule) {
  return !rule.paths.empty() && rule.settings->overrides_key("limit");
}

ProtectedPathMatcher paths_guarded_by(const std::vector<config::RuleConfig>& rules,
                                      bool (*is_guard)(const config::RuleConfig&)) {
  std::vector<PathPatternMatcher::Pattern> patterns;
  for (std::uint32_t i = 0; i < rules.size(); ++i) {
    if (!is_guard(rules[i])) continue;
    for (const std::string& path : rules[i].paths) patterns.push_back({path, i});
  }
  return ProtectedPathMatcher(patterns);
}

}  // namespace

RuleSet::RuleTraits RuleSet::compute_rule_traits(const config::RuleConfig& rule) {
  const config::SiteOverrides& settings = *rule.settings;
  RuleTraits traits;
  traits.is_conditional = config::has_conditions(rule.when) || config::has_conditions(rule.unless);
  traits.is_selective = has_conditions_outside_cache_key(rule) && affects_cached_response(settings);
  traits.changes_query = settings.overrides_key("cache.query") || settings.overrides_key("cache.query_drop");
  traits.sets_limit = settings.overrides_key("limit");
  traits.matches_suffix = std::any_of(rule.paths.begin(), rule.paths.end(), [](const std::string& path) {
    return path.find('*') != std::string::npos && !path.ends_with('*');
  });
  traits.sets_optional = settings.overrides_key("client_certificate.optional");
  traits.sets_names = settings.overrides_key("client_certificate.names");
  if (affects_cached_response(settings)) traits.digest = hash_bytes(serialize_settings(settings));
  return traits;
}

RuleSet::RuleSet(std::vector<config::RuleConfig> rules)
    : rules_(std::move(rules)),
      paths_(collect_path_patterns(rules_)),
      limited_paths_(paths_guarded_by(rules_, limits_rate)),
      client_cert_paths_(paths_guarded_by(rules_, demands_certificate)),
      has_path_rate_limits_(std::any_of(rules_.begin(), rules_.end(), sets_limit_by_path)) {
  for (const config::RuleConfig& rule : rules_) {
    const RuleTraits& traits = traits_.emplace_back(compute_rule_traits(rule));
    has_client_cert_rules_ = has_client_cert_rules_ || traits.sets_optional || traits.sets_names;
    if (!traits.changes_query) continue;
    for (const std::string& path : rule.paths) cache_key_digest_.append(path) += '\n';
    cache_key_digest_ += serialize_settings(*rule.settings);
  }
  version_ = compute_rules_hash();
}

std::string RuleSet::compute_rules_hash() const {
  if (std::none_of(traits_.begin(), traits_.end(),
                   [](const RuleTraits& traits) { return traits.is_selective; }))
    return {};
  std::string text;
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    for (const std::string& path : rules_[i].paths) text.append(path) += '\n';
    text.append(std::to_string(traits_[i].digest)) += '\n';
    if (!traits_[i].is_conditional) continue;
    append_keys(config::flatten_config(rules_[i].when), text);
    append_keys(config::flatten_config(rules_[i].unless), text);
  }
  return std::to_string(hash_bytes(text));
}

template <class Applies>
void RuleSet::match_with_predicate(std::string_view path, const Applies& applies, Match& match) const {
  match.rules.clear();
  match.is_selective = match.changes_query = false;
  paths_.find(path, match.rules);
  if (match.rules.empty()) return;
  const auto leaves = [&](std::uint32_t rule) {
    const RuleTraits& traits = traits_[rule];
    match.is_selective |= traits.is_selective;
    match.changes_query |= traits.changes_query;
    return traits.is_conditional && !applies(rule);
  };
  if (match.rules.size() == 1) {
    if (leaves(match.rules[0])) match.rules.clear();
    return;
  }
  std::sort(match.rules.begin(), match.rules.end());
  match.rules.erase(std::unique(match.rules.begin(), match.rules.end()), match.rules.end());
  std::erase_if(match.rules, leaves);
}

void RuleSet::match(std::string_view path, const RuleMatchInput& subject, Match& match) const {
  match_with_predicate(
      path, [&](std::uint32_t rule) { return rule_conditions_match(rules_[rule], subject); }, match);
}

// Format: the rule set's version, then the index of each conditional rule that matched, each followed by a
// dot. "1234.0.17." means version 1234 with rules 0 and 17.
std::string RuleSet::serialize_match(const Match& match) const {
  if (!match.is_selective) return {};
  std::string text = version_ + ".";
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].is_conditional) text.append(std::to_string(rule)) += '.';
  }
  return text;
}

void RuleSet::match(std::string_view path, std::string_view choice, Match& match) const {
  const auto is_chosen = [choice](std::uint32_t rule) {
    return choice.find("." + std::to_string(rule) + ".") != std::string_view::npos;
  };
  match_with_predicate(path, is_chosen, match);
}

std::string RuleSet::cache_variant_key(const Match& match) const {
  std::string selector;
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].digest != 0) selector.append(std::to_string(traits_[rule].digest)) += ' ';
  }
  return selector;
}

bool RuleSet::matches_rule_conditions(std::uint32_t rule, const RuleMatchInput& subject) const {
  return !traits_[rule].is_conditional || rule_conditions_match(rules_[rule], subject);
}

bool RuleSet::find_rate_limits(std::span<const std::string_view> readings, const RuleMatchInput& subject,
                               const Match& match, Match& to, std::vector<std::uint32_t>& scratch) const {
  to.rules.clear();
  to.added_limits.clear();
  // A matching rule replaces the rate limits of earlier rules. A rule with a suffix pattern such as "*.css"
  // does not: a client could then evade any limit by appending ";.css" or "/x.css" to the path.
  std::uint32_t first_in_force = 0;
  const auto choose = [&](std::uint32_t rule) {
    to.rules.assign(1, rule);
    if (!traits_[rule].matches_suffix) first_in_force = rule + 1;
  };
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].sets_limit) choose(rule);
  }
  limited_paths_.find(readings, to.added_limits);
  std::erase_if(to.added_limits, [&](std::uint32_t rule) {
    return std::binary_search(match.rules.begin(), match.rules.end(), rule) ||
           !matches_rule_conditions(rule, subject);
  });
  if (to.added_limits.empty()) return false;
  bool is_replaced = false;
  limited_paths_.find_without_path_info(readings, scratch);
  for (const std::uint32_t rule : scratch) {
    if ((!to.rules.empty() && rule <= to.rules[0]) || !matches_rule_conditions(rule, subject)) continue;
    choose(rule);
    is_replaced = true;
  }
  std::erase_if(to.added_limits, [&](std::uint32_t rule) {
    return rule < first_in_force || (is_replaced && rule == to.rules[0]);
  });
  return is_replaced || !to.added_limits.empty();
}

bool RuleSet::append_matching_rate_limits(std::span<const std::string_view> readings,
                                          const RuleMatchInput& subject, Match& to,
                                          std::vector<std::uint32_t>& scratch) const {
  limited_paths_.find(readings, scratch);
  std::erase_if(scratch, [&](std::uint32_t rule) { return !matches_rule_conditions(rule, subject); });
  to.added_limits.insert(to.added_limits.end(), scratch.begin(), scratch.end());
  return !scratch.empty();
}

// If several rules set `client_certificate.optional`, the last one wins, as for any rule setting. The same
// holds separately for `client_certificate.names`.
RuleSet::ClientCertRequirement RuleSet::client_cert_requirement(std::span<const std::string_view> readings,
                                                                const RuleMatchInput& subject,
                                                                const Match& match,
                                                                std::vector<std::uint32_t>& scratch) const {
  std::uint32_t first_optional = 0, first_names = 0;
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].sets_optional) first_optional = rule + 1;
    if (traits_[rule].sets_names) first_names = rule + 1;
  }
  client_cert_paths_.find(readings, scratch);
  ClientCertRequirement demand;
  for (const std::uint32_t rule : scratch) {
    if (!matches_rule_conditions(rule, subject)) continue;
    const config::ClientCertificateConfig& wanted = rules_[rule].settings->values.client_certificate;
    if (rule >= first_optional && traits_[rule].sets_optional && !wanted.is_optional)
      demand.is_required = true;
    if (rule < first_names || wanted.names.empty()) continue;
    demand.names = wanted.names;
    first_names = rule + 1;
  }
  return demand;
}

std::vector<const config::RuleConfig*> RuleSet::query_normalization_rules(std::string_view path) const {
  if (cache_key_digest_.empty()) return {};
  std::vector<std::uint32_t> found;
  paths_.find(path, found);
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  std::vector<const config::RuleConfig*> rules;
  for (const std::uint32_t rule : found) {
    if (traits_[rule].changes_query) rules.push_back(&rules_[rule]);
  }
  return rules;
}

}  // namespace meridian::edge

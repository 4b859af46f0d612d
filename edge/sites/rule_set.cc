#include "edge/sites/rule_set.h"

#include <algorithm>
#include <array>

#include "config/flattening.h"
#include "config/site_settings.h"
#include "edge/access/path_readings.h"
#include "lib/base/hash.h"

namespace meridian::edge {
namespace {

// Keys that change neither what the origin is asked nor what is stored of its answer. A site that is not
// cached for some requests neither stores their answers nor looks for one.
constexpr std::array<std::string_view, 15> kForClients = {"body_limit",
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

bool changes_stored(const config::SiteSettings& settings) {
  return std::any_of(settings.keys.begin(), settings.keys.end(), [](const std::string& key) {
    // A request whose certificate is forwarded bypasses the cache.
    if (key.starts_with("https.") || key.starts_with("client_certificate.")) return false;
    return std::find(kForClients.begin(), kForClients.end(), key) == kForClients.end();
  });
}

void append_keys(const config::Keys& keys, std::string& to) {
  for (const auto& [key, value] : keys) to.append(key).append("=").append(value) += '\n';
}

std::string text_of(const config::SiteSettings& settings) {
  std::string text;
  append_keys(config::values_of(settings), text);
  return text;
}

std::vector<PathPatterns::Pattern> patterns_of(const std::vector<config::RuleConfig>& rules) {
  std::vector<PathPatterns::Pattern> patterns;
  for (std::uint32_t i = 0; i < rules.size(); ++i) {
    if (rules[i].paths.empty()) patterns.push_back({"*", i});
    for (const std::string& path : rules[i].paths) patterns.push_back({path, i});
  }
  return patterns;
}

bool limits_rate(const config::RuleConfig& rule) {
  return rule.settings->has("limit") && !rule.settings->values.limit.empty();
}

bool demands_certificate(const config::RuleConfig& rule) {
  const config::ClientCertificateConfig& wanted = rule.settings->values.client_certificate;
  return !rule.paths.empty() && ((rule.settings->has("client_certificate.optional") && !wanted.is_optional) ||
                                 !wanted.names.empty());
}

// Each reading of each path of the chosen rules.
std::vector<PathPatterns::Pattern> readings_of_rules(
    const std::vector<config::RuleConfig>& rules, bool (*is_chosen)(const config::RuleConfig&),
    std::vector<std::string> (*readings_of_path)(std::string_view)) {
  std::vector<PathPatterns::Pattern> patterns;
  for (std::uint32_t i = 0; i < rules.size(); ++i) {
    if (!is_chosen(rules[i])) continue;
    for (const std::string& path : rules[i].paths) {
      for (const std::string& reading : readings_of_path(path)) patterns.push_back({reading, i});
    }
  }
  return patterns;
}

}  // namespace

RuleSet::Traits RuleSet::traits_of(const config::RuleConfig& rule) {
  const config::SiteSettings& settings = *rule.settings;
  Traits traits;
  traits.is_conditional = config::has_conditions(rule.when) || config::has_conditions(rule.unless);
  traits.is_selective = has_conditions_beyond_key(rule) && changes_stored(settings);
  traits.changes_query = settings.has("cache.query") || settings.has("cache.query_drop");
  traits.sets_limit = settings.has("limit");
  traits.sets_optional = settings.has("client_certificate.optional");
  traits.sets_names = settings.has("client_certificate.names");
  if (changes_stored(settings)) traits.digest = hash_bytes(text_of(settings));
  return traits;
}

RuleSet::RuleSet(std::vector<config::RuleConfig> rules)
    : rules_(std::move(rules)),
      paths_(patterns_of(rules_)),
      limited_paths_(readings_of_rules(rules_, limits_rate, readings_of_pattern)),
      certified_paths_(readings_of_rules(rules_, demands_certificate, patterns_to_protect)),
      has_limits_(std::any_of(rules_.begin(), rules_.end(), limits_rate)) {
  for (const config::RuleConfig& rule : rules_) {
    const Traits& traits = traits_.emplace_back(traits_of(rule));
    judges_certificates_ = judges_certificates_ || traits.sets_optional || traits.sets_names;
    if (!traits.changes_query) continue;
    for (const std::string& path : rule.paths) key_digest_.append(path) += '\n';
    key_digest_ += text_of(*rule.settings);
  }
  version_ = version_of_rules();
}

std::string RuleSet::version_of_rules() const {
  if (std::none_of(traits_.begin(), traits_.end(), [](const Traits& traits) { return traits.is_selective; }))
    return {};
  std::string text;
  for (std::size_t i = 0; i < rules_.size(); ++i) {
    for (const std::string& path : rules_[i].paths) text.append(path) += '\n';
    text.append(std::to_string(traits_[i].digest)) += '\n';
    if (!traits_[i].is_conditional) continue;
    append_keys(config::keys_of(rules_[i].when), text);
    append_keys(config::keys_of(rules_[i].unless), text);
  }
  return std::to_string(hash_bytes(text));
}

template <class Applies>
void RuleSet::match_if(std::string_view path, const Applies& applies, Match& match) const {
  match.rules.clear();
  match.is_selective = match.changes_query = false;
  paths_.find(path, match.rules);
  if (match.rules.empty()) return;
  const auto leaves = [&](std::uint32_t rule) {
    const Traits& traits = traits_[rule];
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

void RuleSet::match(std::string_view path, const RuleSubject& subject, Match& match) const {
  match_if(
      path, [&](std::uint32_t rule) { return holds(rules_[rule], subject); }, match);
}

// The version, and the number of each rule with conditions that holds: "1234.0.17."
std::string RuleSet::choice(const Match& match) const {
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
  match_if(path, is_chosen, match);
}

std::string RuleSet::selector(const Match& match) const {
  std::string selector;
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].digest != 0) selector.append(std::to_string(traits_[rule].digest)) += ' ';
  }
  return selector;
}

std::optional<std::uint32_t> RuleSet::limiting_rule(std::span<const std::string_view> readings,
                                                    const RuleSubject& subject, const Match& match,
                                                    std::vector<std::uint32_t>& scratch) const {
  std::uint32_t first = 0;
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].sets_limit) first = rule + 1;
  }
  scratch.clear();
  for (const std::string_view reading : readings) limited_paths_.find(reading, scratch);
  std::optional<std::uint32_t> last;
  for (const std::uint32_t rule : scratch) {
    if (rule < first || (traits_[rule].is_conditional && !holds(rules_[rule], subject))) continue;
    last = rule;
    first = rule + 1;
  }
  return last;
}

// For each of the two keys the last rule counts, as among the rules of `match`.
RuleSet::CertificateDemand RuleSet::certificate_demand(std::span<const std::string_view> readings,
                                                       const RuleSubject& subject, const Match& match,
                                                       std::vector<std::uint32_t>& scratch) const {
  std::uint32_t first_optional = 0, first_names = 0;
  for (const std::uint32_t rule : match.rules) {
    if (traits_[rule].sets_optional) first_optional = rule + 1;
    if (traits_[rule].sets_names) first_names = rule + 1;
  }
  scratch.clear();
  for (const std::string_view reading : readings) certified_paths_.find(reading, scratch);
  CertificateDemand demand;
  for (const std::uint32_t rule : scratch) {
    if (traits_[rule].is_conditional && !holds(rules_[rule], subject)) continue;
    const config::ClientCertificateConfig& wanted = rules_[rule].settings->values.client_certificate;
    if (rule >= first_optional && traits_[rule].sets_optional && !wanted.is_optional)
      demand.is_required = true;
    if (rule < first_names || wanted.names.empty()) continue;
    demand.names = wanted.names;
    first_names = rule + 1;
  }
  return demand;
}

std::vector<const config::RuleConfig*> RuleSet::query_rules(std::string_view path) const {
  if (key_digest_.empty()) return {};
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

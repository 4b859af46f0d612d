#include <algorithm>
#include <set>

#include "config/check/check_parts.h"
#include "config/rules/site_actions.h"
#include "config/rules/work_limits.h"
#include "config/schema/site_overrides.h"
#include "config/schema/values.h"
#include "lib/coding/dictionary_fields.h"
#include "lib/coding/media_types.h"

namespace meridian::config {
namespace {

// Rejects the settings that a rule may not override. A rule with `when` or `unless` also may not change the
// cache key, because purges identify objects by URL alone.
void check_key_settings(const RuleConfig& rule, const std::string& path, Diagnostics& problems) {
  if (rule.settings->overrides_key("serve_from")) {
    problems.add_error(
        path + ".serve_from",
        "cannot be set by a rule, because clients are sent to a region before they ask for a path");
  }
  for (const std::string& key : rule.settings->keys) {
    if (key == "own_metrics" || key == "confine" || key.starts_with("outside_check."))
      problems.add_error(std::string(path).append(".").append(key),
                         "cannot be set by a rule, but only for the whole site");
  }
  if (rule.settings->overrides_key("region_redirect.host"))
    problems.add_error(path + ".region_redirect.host",
                       "cannot be set by a rule, because it is a host of the site");
  if (!has_conditions(rule.when) && !has_conditions(rule.unless)) return;
  for (const std::string_view key : {"cache.query", "cache.query_drop"}) {
    if (rule.settings->overrides_key(key))
      problems.add_error(path + "." + std::string(key), "cannot be set by a rule with `when` or `unless`");
  }
}

bool is_preloaded_key(std::string_view key) {
  return key.starts_with("upstream.") || key == "health_check" || key == "on_response" ||
         key == "redirect_map" || key == "error_pages.directory";
}

// The reader has no budget, so it leaves the compiling of expressions to this check.
void check_path_expressions(const std::vector<std::string>& patterns, const std::string& path,
                            Diagnostics& problems) {
  for (std::size_t i = 0;
       i < patterns.size() && spend_work(500 + 32 * patterns[i].size(), "indexing patterns"); ++i) {
    if (!http::is_regex_pattern(patterns[i])) continue;
    if (const Result<http::Regex> regex = http::Regex::from_pattern(patterns[i]); !regex)
      problems.add_error(patterns.size() == 1 ? path : config_path_with_index(path, i),
                         "found " + quote_for_error_message(patterns[i]) +
                             "; the regular expression is not valid: " + regex.error().context);
  }
}

void check_compress_types(const SiteConfig& site, bool compresses, const std::string& path,
                          Diagnostics& problems) {
  for (std::size_t i = 0; i < site.compress_types.size(); ++i) {
    if (!coding::is_type_pattern(site.compress_types[i]))
      problems.add_invalid_value(config_path_with_index(path, i),
                                 quote_for_error_message(site.compress_types[i]),
                                 "a media type without parameters, such as application/x-protobuf, with at "
                                 "most one \"*\" and an optional \"!\" in front");
  }
  if (!site.compress_types.empty() && !compresses)
    problems.warn(path, "has no effect; set `compress: true` for the site or in a rule");
}

}  // namespace

void check_delta_pattern(const SiteConfig& site, const std::string& path, Diagnostics& problems) {
  if (!site.deltas.empty() && !coding::is_dictionary_pattern(site.deltas)) {
    problems.add_invalid_value(
        path + ".deltas", quote_for_error_message(site.deltas),
        "a path such as /assets/app-*.js, of letters, digits, single \"*\" and /-._~%@,=");
  }
}

void check_rules(const EdgeConfig& config, const SiteConfig& site, const std::string& path,
                 FileLocation files, Diagnostics& problems) {
  // Every edge builds the site's actions.
  const std::uint64_t spent_before = WorkBudget::current()->spent();
  make_site_actions(site, {});
  const std::uint64_t actions_work = WorkBudget::current()->spent() - spent_before;
  SiteConfig without = site;
  without.rules.clear();
  without.tests.clear();
  without.require.reset();
  const bool compresses =
      site.compress || std::any_of(site.rules.begin(), site.rules.end(),
                                   [](const RuleConfig& rule) { return rule.settings->values.compress; });
  const auto check_compression = [&](const SiteConfig& values, const std::string& where) {
    check_compress_types(values, compresses, where + ".compress_types", problems);
    if (!values.deltas.empty() && !compresses)
      problems.add_error(where + ".deltas",
                         "needs compression; set `compress: true` for the site or in a rule");
  };
  check_compression(site, path);
  std::set<std::string> header_names;
  std::uint64_t header_name_bytes = 0;
  for (std::size_t i = 0; i < site.rules.size(); ++i) {
    const RuleConfig& rule = site.rules[i];
    const std::string rule_path = config_path_with_index(path + ".rules", i);
    if (rule.settings->keys.empty()) {
      problems.add_error(rule_path, "sets no key of the site, so that it has no effect");
      continue;
    }
    check_path_expressions(rule.paths, rule_path + ".path", problems);
    check_rule_tls(site, rule, rule_path, problems);
    check_key_settings(rule, rule_path, problems);
    check_rule_conditions(site, rule, rule_path, problems);
    check_compression(rule.settings->values, rule_path);
    check_actions(config, site, &rule, rule_path, files, problems);
    for (const auto& [condition, key] :
         {std::pair(&rule.when, ".when"), std::pair(&rule.unless, ".unless")}) {
      check_path_expressions(condition->paths, rule_path + key + ".path", problems);
      for (const std::string& entry : condition->headers) {
        // RuleSet compares each name with the different names before it.
        const auto [name, is_new] = header_names.insert(entry.substr(0, entry.find('=')));
        header_name_bytes += is_new ? name->size() + 2 : 0;
        spend_work(4 * header_name_bytes, "listing headers for Vary");
      }
      check_value_patterns(condition->headers, rule_path + key + ".header", problems);
      check_value_patterns(condition->cookies, rule_path + key + ".cookie", problems);
      check_value_patterns(condition->query, rule_path + key + ".query", problems);
    }
    const std::vector<const RuleConfig*> applied = {&rule};
    spend_on_site_copy(without, applied);
    if (is_over_budget_at(rule_path)) return;
    SiteConfig made = apply_rules_to_site(without, applied);
    // An edge builds the settings of such a rule when it loads the site.
    if (std::ranges::any_of(rule.settings->keys, is_preloaded_key) || !rule.settings->values.origins.empty())
      spend_work(actions_work, "parsing templates");
    check_site(config, made, rule_path, files, problems);
  }
}

}  // namespace meridian::config

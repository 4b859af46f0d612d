#include <algorithm>
#include <array>
#include <cctype>
#include <unordered_set>

#include "config/check_parts.h"
#include "config/site_overrides.h"
#include "config/values.h"
#include "lib/coding/dictionary_fields.h"
#include "lib/coding/media_types.h"
#include "lib/http/message.h"
#include "lib/http/url_parts.h"

namespace meridian::config {
namespace {

// Hop-by-hop and framing headers, and headers that the edge sets itself.
constexpr std::array<std::string_view, 11> kReservedHeaders = {
    "Connection",     "Keep-Alive", "Proxy-Connection", "TE",       "Trailer", "Transfer-Encoding",
    "Content-Length", "Upgrade",    "Content-Range",    "CDN-Loop", "Via"};
constexpr std::array<std::string_view, 7> kReservedRequestHeaders = {
    "Expect", "Range", "If-Range", "If-None-Match", "If-Modified-Since", "If-Match", "If-Unmodified-Since"};

template <std::size_t N>
bool is_one_of(std::string_view name, const std::array<std::string_view, N>& names) {
  return std::any_of(names.begin(), names.end(),
                     [&](std::string_view each) { return http::equals_ignoring_case(name, each); });
}

void check_headers(const HeaderValues::Value& headers, bool is_request, const std::string& path,
                   Diagnostics& problems) {
  std::unordered_set<std::string> seen;
  for (const HeaderValue& header : headers) {
    const std::string& name = header.name;
    std::string lower = name;
    for (char& c : lower) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (!seen.insert(std::move(lower)).second)
      problems.add_error(path, "has the header " + quote_for_error_message(name) + " twice");
    if (is_request && http::equals_ignoring_case(name, "Host")) {
      problems.add_error(path, "cannot change Host; use `host_header`");
    } else if (is_request && (http::equals_ignoring_case(name, "Forwarded") ||
                              http::equals_ignoring_case(name.substr(0, 12), "X-Forwarded-"))) {
      problems.add_error(path, "cannot change " + quote_for_error_message(name) + "; use `forwarding`");
    } else if (is_one_of(name, kReservedHeaders) ||
               (is_request && is_one_of(name, kReservedRequestHeaders))) {
      problems.add_error(path,
                         "cannot change " + quote_for_error_message(name) + ", which the edge itself sets");
    }
  }
}

// Returns the text inside the brace that opens at `at`, or "" if the brace is not closed.
std::string_view variable_at(std::string_view text, std::size_t at) {
  const std::size_t end = text.find('}', at);
  return end == std::string_view::npos ? std::string_view() : text.substr(at + 1, end - at - 1);
}

// Validates a redirect target and its {variables}. `stars` is the number of "*" captures that every path of
// the rule provides.
void check_redirect(const RedirectConfig& redirect, std::size_t stars, const std::string& path,
                    Diagnostics& problems) {
  const std::string_view to = redirect.to;
  if (to.empty()) return;
  const http::UrlParts parts = http::split_url(to);
  const bool is_url = parts.scheme == "http" || parts.scheme == "https" || parts.scheme == "{scheme}";
  if (!is_url && !to.starts_with('/') && !to.starts_with("{path}")) {
    return problems.add_invalid_value(
        path, quote_for_error_message(to),
        "a path that begins with /, or a URL that begins with http:// or https://");
  }
  // Only {host} may appear in the host part, because clients control the other variables (open redirect).
  const std::size_t path_begin =
      std::min({is_url ? parts.origin.size() : to.find('/'), to.find("{path}"), to.size()});
  for (std::size_t at = to.find('{'); at != std::string_view::npos; at = to.find('{', at + 1)) {
    const std::string_view name = variable_at(to, at);
    const bool is_number = name.size() == 1 && name[0] >= '1' && name[0] <= '9';
    if (is_number && static_cast<std::size_t>(name[0] - '0') > stars) {
      problems.add_error(
          path, "found {" + std::string(name) + "}, but `path` has only " + std::to_string(stars) + " \"*\"");
    } else if (!is_number && name != "scheme" && name != "host" && name != "path" && name != "query") {
      problems.add_invalid_value(path, quote_for_error_message(to.substr(at)),
                                 "{scheme}, {host}, {path}, {query}, {1} to {9}");
    } else if (at != 0 && at < path_begin && name != "host") {
      problems.add_error(path, "found {" + std::string(name) + "} in the host; allowed there: {host}");
    }
  }
}

std::size_t min_wildcard_count(const RuleConfig& rule) {
  std::size_t min_count = rule.paths.empty() ? 0 : rule.paths.front().size();
  for (const std::string& pattern : rule.paths)
    min_count =
        std::min(min_count, static_cast<std::size_t>(std::count(pattern.begin(), pattern.end(), '*')));
  return min_count;
}

// Rejects the settings that a rule may not override. A rule with `when` or `unless` also may not change the
// cache key, because purges identify objects by URL alone.
void check_key_settings(const RuleConfig& rule, const std::string& path, Diagnostics& problems) {
  if (rule.settings->overrides_key("serve_from")) {
    problems.add_error(
        path + ".serve_from",
        "cannot be set by a rule, because clients are sent to a region before they ask for a path");
  }
  if (rule.settings->overrides_key("own_metrics"))
    problems.add_error(path + ".own_metrics", "cannot be set by a rule, but only for the whole site");
  for (const std::string& key : rule.settings->keys) {
    if (key.starts_with("outside_check."))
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

void check_headers_and_redirect(const SiteConfig& site, const std::string& path, std::size_t stars,
                                Diagnostics& problems) {
  check_headers(site.request_headers, true, path + ".request_headers", problems);
  check_headers(site.response_headers, false, path + ".response_headers", problems);
  if (site.redirect) check_redirect(*site.redirect, stars, path + ".redirect.to", problems);
  if (!site.deltas.empty() && !coding::is_dictionary_pattern(site.deltas)) {
    problems.add_invalid_value(
        path + ".deltas", quote_for_error_message(site.deltas),
        "a path such as /assets/app-*.js, of letters, digits, single \"*\" and /-._~%@,=");
  }
}

void check_rules(const EdgeConfig& config, const SiteConfig& site, const std::string& path,
                 FileLocation files, Diagnostics& problems) {
  SiteConfig without = site;
  without.rules.clear();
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
  for (std::size_t i = 0; i < site.rules.size(); ++i) {
    const RuleConfig& rule = site.rules[i];
    const std::string rule_path = config_path_with_index(path + ".rules", i);
    if (rule.settings->keys.empty()) {
      problems.add_error(rule_path, "sets no key of the site, so that it has no effect");
      continue;
    }
    check_rule_tls(site, rule, rule_path, problems);
    check_key_settings(rule, rule_path, problems);
    check_rule_conditions(site, rule, rule_path, problems);
    check_compression(rule.settings->values, rule_path);
    SiteConfig made = apply_rules_to_site(without, {&rule});
    check_site(config, made, rule_path, files, min_wildcard_count(rule), problems);
  }
}

}  // namespace meridian::config

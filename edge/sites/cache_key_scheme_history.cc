#include "edge/sites/cache_key_scheme_history.h"

#include <algorithm>
#include <sstream>

#include "lib/base/hash.h"
#include "lib/base/private_file.h"

namespace meridian::edge {
namespace {

// Large enough for ten thousand sites at one line each.
constexpr std::size_t kMaxNamesFileBytes = 4 * 1024 * 1024;

// Returns the host name reversed, so that hosts under the same domain sort next to each other.
std::string reversed_host(const config::HostPattern& host) {
  std::string text(host.name.rbegin(), host.name.rend());
  if (host.kind == config::HostPattern::Kind::kWildcard) text.append(".*");
  if (host.kind == config::HostPattern::Kind::kAny) text.append("*");
  return text;
}

// Returns the reversed host names of all sites, sorted. Only wildcards need them, so without any the result
// is empty.
std::vector<std::string> sorted_reversed_hosts(const SiteTable& table) {
  const std::vector<config::SiteConfig>& sites = table.config().sites;
  const auto has_wildcard = [](const config::SiteConfig& site) {
    return std::any_of(site.hosts.begin(), site.hosts.end(),
                       [](const auto& host) { return host.kind != config::HostPattern::Kind::kExact; });
  };
  std::vector<std::string> all;
  if (std::none_of(sites.begin(), sites.end(), has_wildcard)) return all;
  for (const config::SiteConfig& site : sites) {
    for (const config::HostPattern& host : site.hosts) all.push_back(reversed_host(host));
  }
  std::sort(all.begin(), all.end());
  return all;
}

// Appends the host pattern to `to`, the text that key_scheme_digest() hashes. For a wildcard, also appends
// every configured host under it. While such a host belongs to another site, its purges miss this site's
// cached responses. Moving the host therefore has to change the hash, which invalidates those responses.
void append_host(const config::HostPattern& host, const std::vector<std::string>& all, std::string& to) {
  const std::string own = reversed_host(host);
  to.append(own).append(1, '\n');
  if (host.kind == config::HostPattern::Kind::kExact) return;
  const std::string_view below = std::string_view(own).substr(0, own.size() - 1);
  for (auto at = std::lower_bound(all.begin(), all.end(), below); at != all.end() && at->starts_with(below);
       ++at)
    to.append(*at).append(1, '\n');
}

std::uint64_t key_scheme_digest(const Site& site, const std::vector<std::string>& all_hosts) {
  std::string text;
  for (const config::HostPattern& host : site.config.hosts) append_host(host, all_hosts, text);
  text.append(site.uri_policy.sort_query ? "sort" : "").append(site.uri_policy.drop_query ? "drop" : "");
  for (const std::string& parameter : site.uri_policy.drop_parameters) text.append(1, '&').append(parameter);
  if (site.rules) text += site.rules->cache_key_digest();
  return hash_bytes(text);
}

}  // namespace

CacheKeySchemeHistory::CacheKeySchemeHistory(std::string file) : file_(std::move(file)) { load_from_file(); }

void CacheKeySchemeHistory::load_from_file() {
  if (file_.empty()) return;
  const auto text = read_private_file(file_, kMaxNamesFileBytes);
  if (!text || !*text) return;
  std::istringstream lines(**text);
  std::uint32_t site = 0;
  KeyScheme name;
  while (lines >> site >> name.digest >> name.until) schemes_[site] = name;
  if (lines.eof()) return;
  schemes_.clear();
}

std::vector<SitePurgeCutoff> CacheKeySchemeHistory::update_key_schemes(const SiteTable& table,
                                                                       std::uint64_t newest) {
  const std::vector<std::string> all_hosts = sorted_reversed_hosts(table);
  std::map<std::uint32_t, KeyScheme> names;
  std::vector<SitePurgeCutoff> marks;
  for (std::size_t i = 0; i < table.size(); ++i) {
    const Site& site = table.at(i);
    const auto old = schemes_.find(site.id);
    KeyScheme name{key_scheme_digest(site, all_hosts), newest};
    if (old != schemes_.end() && old->second.digest == name.digest) name.until = old->second.until;
    if (name.until != 0) marks.push_back({site.id, name.until});
    names.emplace(site.id, name);
  }
  is_saved_ = is_saved_ && names == schemes_;
  schemes_ = std::move(names);
  return marks;
}

Result<void> CacheKeySchemeHistory::save() {
  if (file_.empty() || is_saved_) return {};
  std::ostringstream text;
  for (const auto& [site, name] : schemes_) text << site << ' ' << name.digest << ' ' << name.until << '\n';
  auto written = write_private_file(file_, text.str());
  is_saved_ = written.has_value();
  return written;
}

}  // namespace meridian::edge

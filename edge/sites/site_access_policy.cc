#include "edge/sites/site_access_policy.h"

#include <algorithm>
#include <utility>

#include "config/fleet/flattening.h"
#include "config/fleet/origin_addresses.h"
#include "config/schema/site_overrides.h"
#include "lib/base/hash.h"
#include "lib/http/text/chars.h"
#include "lib/http/url/query_and_cookies.h"
#include "lib/signing/cloudfront.h"

namespace meridian::edge {
namespace {

// Spells a requirement as earlier releases did if they can express it, so that the edges of a fleet with
// mixed releases compute the same digest.
void use_released_spelling(const config::RequireConfig& require, config::FlatConfig& demands) {
  if (require.login && !require.login->passes_password) demands.erase("login.pass_password");
  if (!require.jwt) return;
  if (require.jwt->issuers.size() == 1) demands["jwt.issuer"] = require.jwt->issuers.front();
  if (require.jwt->audiences.size() == 1) demands["jwt.audience"] = require.jwt->audiences.front();
  if (require.jwt->signer.empty()) demands.erase("jwt.signer");
  if (require.jwt->header.empty()) demands.erase("jwt.header");
}

void append_demands(const config::RequireConfig& require, const config::RuleConfig& rule, std::string& to) {
  config::FlatConfig demands = config::flatten_config(require);
  for (const char* const file : {"signature.keys", "jwt.keys", "jwt.ca", "login.users", "forward.ca"})
    demands.erase(file);
  use_released_spelling(require, demands);
  for (const config::FlatConfig& keys :
       {demands, config::flatten_condition(rule.when), config::flatten_condition(rule.unless)}) {
    for (const auto& [key, value] : keys) to.append(key).append("=").append(value) += '\n';
  }
  for (const std::string& path : rule.paths) to.append(path) += '\n';
}

void add_once(std::string_view name, std::vector<std::string_view>& to) {
  if (!name.empty() && std::find(to.begin(), to.end(), name) == to.end()) to.push_back(name);
}

}  // namespace

Result<std::shared_ptr<const SiteAccessPolicy>> SiteAccessPolicy::make(
    const config::SiteConfig& site, std::shared_ptr<const config::RuleSet> rules,
    const std::shared_ptr<const OutboundAddressRules>& reach, KeySourceRegistry& key_registry,
    SiteFileCache& files) {
  const config::RuleConfig whole_site;
  std::vector<std::pair<const config::RequireConfig*, const config::RuleConfig*>> required;
  if (site.require) required.emplace_back(&*site.require, &whole_site);
  for (std::uint32_t i = 0; rules && i < rules->size(); ++i) {
    if (const auto& require = rules->at(i).settings->values.require)
      required.emplace_back(&*require, &rules->at(i));
  }
  if (required.empty()) return nullptr;
  std::shared_ptr<SiteAccessPolicy> made(new SiteAccessPolicy);
  made->rules_ = std::move(rules);
  std::vector<config::PathPatternMatcher::Pattern> patterns;
  std::string demands;
  const std::shared_ptr<const OutboundAddressRules> addresses = config::site_address_rules(site, reach);
  for (const auto& [require, rule] : required) {
    Result<AccessRequirement> requirement = make_access_requirement(*require, addresses, key_registry);
    if (!requirement) return Failure(requirement.error());
    const auto number = static_cast<std::uint32_t>(made->entries_.size());
    const bool is_conditional = config::has_conditions(rule->when) || config::has_conditions(rule->unless);
    made->entries_.push_back({*std::move(requirement), is_conditional ? rule : nullptr,
                              is_conditional ? static_cast<std::uint32_t>(rule - &made->rules_->at(0)) : 0});
    if (require->forward) {
      auto service = make_forward_auth_service(*require->forward, site.name, addresses, files,
                                               key_registry.accepts_bad_files());
      if (!service) return Failure(service.error());
      made->forward_auth_services_.push_back(service->get());
      made->entries_.back().forward_auth = *std::move(service);
    }
    if (rule->paths.empty()) patterns.push_back({"*", number});
    for (const std::string& path : rule->paths) patterns.push_back({path, number});
    append_demands(*require, *rule, demands);
  }
  made->paths_ = config::ProtectedPathMatcher(patterns);
  made->digest_ = std::to_string(hash_bytes(demands));
  for (const Entry& entry : made->entries_) made->collect_credential_names(entry.requirement.config);
  return made;
}

bool SiteAccessPolicy::refresh_key_sources(KeySourceRegistry& key_registry) const {
  const auto refresh = [&](const std::shared_ptr<AuthKeySource>& source) {
    if (source == nullptr) return true;
    const auto found = key_registry.find_or_create_source(source->location());
    return found && *found == source;
  };
  return std::all_of(entries_.begin(), entries_.end(), [&](const Entry& entry) {
    const AccessRequirement& requirement = entry.requirement;
    return refresh(requirement.signature_keys) && std::ranges::all_of(requirement.token_keys, refresh) &&
           refresh(requirement.users);
  });
}

void SiteAccessPolicy::collect_credential_names(const config::RequireConfig& require) {
  if (require.signature) {
    for (const std::string_view name : signing::kCloudFrontNames) add_once(name, parameters_);
    add_once(require.signature->token_name, parameters_);
  }
  if (require.jwt) {
    add_once(require.jwt->query, parameters_);
    for (const config::HeaderValue& header : require.jwt->headers) add_once(header.name, identity_headers_);
  }
  if (require.login) add_once(require.login->user_header, identity_headers_);
  if (!require.forward) return;
  for (const std::string& name : require.forward->headers) {
    // A client's own Authorization is a credential to verify, and no claim that the origin would trust.
    if (http::field_id(name) != http::FieldId::kAuthorization) add_once(name, identity_headers_);
  }
}

bool SiteAccessPolicy::has_upstream_group(const upstream::SharedUpstreamGroup& group) const {
  return std::ranges::any_of(forward_auth_services_, [&](const ForwardAuthService* service) {
    return service->servers.get() == &group;
  });
}

bool SiteAccessPolicy::find_requirements(std::string_view target, http::UrlPathInterpretations& readings,
                                         std::vector<std::uint32_t>& to, std::string_view index) const {
  to.clear();
  const std::string_view path = target.substr(0, target.find('?'));
  // These buffers keep a hit free of allocations.
  thread_local std::string file;
  thread_local std::vector<std::uint32_t> of_file;
  const bool has_index = !index.empty() && path.ends_with('/');
  if (has_index && !find_requirements(file.assign(path).append(index), readings, of_file)) return false;
  if (!readings.compute_for_path(path)) return false;
  paths_.find(readings.interpreted_paths(), to);
  for (std::size_t i = 0; has_index && i < of_file.size(); ++i) {
    const auto at = std::ranges::lower_bound(to, of_file[i]);
    if (at == to.end() || *at != of_file[i]) to.insert(at, of_file[i]);
  }
  std::erase_if(
      to, [&](std::uint32_t entry) { return entries_[entry].requirement.is_path_exempt(path, readings); });
  return true;
}

bool SiteAccessPolicy::is_identity_header(std::string_view name) const {
  const auto fold = [](char c) { return http::is_letter(c) || http::is_digit(c) ? http::to_lower(c) : '-'; };
  return std::any_of(identity_headers_.begin(), identity_headers_.end(), [&](std::string_view header) {
    return std::equal(header.begin(), header.end(), name.begin(), name.end(),
                      [&](char a, char b) { return fold(a) == fold(b); });
  });
}

std::string SiteAccessPolicy::url_without_credentials(std::string_view url) const {
  std::string shown;
  http::copy_without_query_parameters(url, parameters_, shown);
  return shown;
}

}  // namespace meridian::edge

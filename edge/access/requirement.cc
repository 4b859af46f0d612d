#include "edge/access/requirement.h"

#include <algorithm>
#include <utility>

#include "lib/http/pattern.h"

namespace meridian::edge {
namespace {

bool matches_one_of(const std::vector<std::string>& patterns, std::string_view path) {
  return std::any_of(patterns.begin(), patterns.end(),
                     [path](const std::string& pattern) { return http::matches_pattern(pattern, path); });
}

AuthKeySource::Location jwt_key_location(
    const config::RequireJwtConfig& jwt,
    const std::shared_ptr<const OutboundAddressRules>& allowed_addresses) {
  if (jwt.keys_url.empty()) return {AuthKeySource::Kind::kKeyFile, jwt.keys_file};
  return {AuthKeySource::Kind::kUrl, jwt.keys_url, jwt.ca_file, jwt.refresh_ms, allowed_addresses};
}

}  // namespace

bool AccessRequirement::is_path_exempt(std::string_view path, const UrlPathInterpretations& readings) const {
  return matches_one_of(config.except, path) &&
         std::all_of(readings.interpreted_paths().begin(), readings.interpreted_paths().end(),
                     [this](std::string_view reading) { return matches_one_of(exempt_patterns, reading); });
}

Result<AccessRequirement> make_access_requirement(
    const config::RequireConfig& config, const std::shared_ptr<const OutboundAddressRules>& allowed_addresses,
    KeySourceRegistry& registry) {
  AccessRequirement made{config};
  std::vector<std::pair<AuthKeySource::Location, std::shared_ptr<AuthKeySource>*>> sources;
  if (config.signature)
    sources.emplace_back(AuthKeySource::Location{AuthKeySource::Kind::kKeyFile, config.signature->keys_file},
                         &made.signature_keys);
  if (config.jwt) sources.emplace_back(jwt_key_location(*config.jwt, allowed_addresses), &made.token_keys);
  if (config.login)
    sources.emplace_back(AuthKeySource::Location{AuthKeySource::Kind::kUserFile, config.login->users_file},
                         &made.users);
  for (const auto& [place, to] : sources) {
    Result<std::shared_ptr<AuthKeySource>> source = registry.find_or_create_source(place);
    if (!source) return Failure(source.error());
    *to = *std::move(source);
  }
  for (const std::string& pattern : config.except) {
    for (std::string& reading : normalize_path_pattern(pattern))
      made.exempt_patterns.push_back(std::move(reading));
  }
  return made;
}

}  // namespace meridian::edge

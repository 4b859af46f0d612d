#include "edge/access/requirement.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

std::vector<AuthKeySource::Location> jwt_key_locations(
    const config::RequireJwtConfig& jwt,
    const std::shared_ptr<const OutboundAddressRules>& allowed_addresses) {
  using Kind = AuthKeySource::Kind;
  std::vector<AuthKeySource::Location> places;
  const auto add_fetched = [&](Kind kind, const std::string& url) {
    places.push_back({kind, url, jwt.ca_file, jwt.refresh_ms, allowed_addresses});
  };
  if (!jwt.keys_url.empty()) {
    const bool is_per_key = jwt.keys_url.find(AuthKeySource::kKeyIdPlaceholder) != std::string::npos;
    add_fetched(is_per_key ? Kind::kUrlPerKey : Kind::kUrl, jwt.keys_url);
  } else if (!jwt.keys_file.empty()) {
    places.push_back({Kind::kKeyFile, jwt.keys_file});
  } else {
    for (const std::string& issuer : jwt.issuers) add_fetched(Kind::kIssuer, issuer);
  }
  return places;
}

}  // namespace

bool AccessRequirement::is_path_exempt(std::string_view path,
                                       const http::UrlPathInterpretations& readings) const {
  return exempt_paths.contains(path, readings.interpreted_paths());
}

Result<AccessRequirement> make_access_requirement(
    const config::RequireConfig& config, const std::shared_ptr<const OutboundAddressRules>& allowed_addresses,
    KeySourceRegistry& registry) {
  AccessRequirement made{config};
  std::vector<std::pair<AuthKeySource::Location, std::shared_ptr<AuthKeySource>*>> sources;
  if (config.signature)
    sources.emplace_back(AuthKeySource::Location{AuthKeySource::Kind::kKeyFile, config.signature->keys_file},
                         &made.signature_keys);
  if (config.jwt) {
    const std::vector<AuthKeySource::Location> places = jwt_key_locations(*config.jwt, allowed_addresses);
    made.token_keys.resize(places.size());
    for (std::size_t i = 0; i < places.size(); ++i) sources.emplace_back(places[i], &made.token_keys[i]);
  }
  if (config.login)
    sources.emplace_back(AuthKeySource::Location{AuthKeySource::Kind::kUserFile, config.login->users_file},
                         &made.users);
  for (const auto& [place, to] : sources) {
    Result<std::shared_ptr<AuthKeySource>> source = registry.find_or_create_source(place);
    if (!source) return Failure(source.error());
    *to = *std::move(source);
  }
  made.exempt_paths = config::ExemptPaths(config.except);
  return made;
}

}  // namespace meridian::edge

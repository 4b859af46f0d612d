#include "deploy/lab/apps.h"

#include <netdb.h>

#include <algorithm>
#include <charconv>

namespace meridian::lab {

Result<OriginOption> parse_origin_option(std::string_view text) {
  const std::string whole(text);
  const auto malformed = [&] {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "--origin '" + whole +
                    "': expected [REGION=]http[s]://HOST[:PORT][/PATH], such as eu=http://127.0.0.1:3000");
  };
  OriginOption option;
  if (const std::size_t equals = text.find('='); equals < text.find(':')) {
    if (equals == 0) return malformed();
    option.region = text.substr(0, equals);
    text.remove_prefix(equals + 1);
  }
  UserApp& app = option.app;
  app.url = text;
  app.is_tls = text.starts_with("https://");
  const auto is_forbidden = [](char c) { return c <= ' ' || c > '~' || c == '?' || c == '#' || c == '@'; };
  if ((!app.is_tls && !text.starts_with("http://")) || std::any_of(text.begin(), text.end(), is_forbidden))
    return malformed();
  text.remove_prefix(text.find("//") + 2);
  std::string_view host = text.substr(0, text.find('/'));
  app.path = text.substr(host.size());
  while (app.path.ends_with('/')) app.path.pop_back();
  app.port = app.is_tls ? 443 : 80;
  if (const std::size_t colon = host.rfind(':'); colon != host.npos && !host.ends_with(']')) {
    const char* const end = host.data() + host.size();
    const auto [rest, error] = std::from_chars(host.data() + colon + 1, end, app.port);
    if (error != std::errc() || rest != end || app.port == 0) return malformed();
    host = host.substr(0, colon);
  }
  const bool is_bracketed = host.size() > 2 && host.starts_with('[') && host.ends_with(']');
  if (is_bracketed) host = host.substr(1, host.size() - 2);
  if (host.empty() || host.find_first_of(is_bracketed ? "[]" : "[]:") != host.npos) return malformed();
  app.host = host;
  return option;
}

Result<void> check_origin_options(const std::vector<OriginOption>& apps,
                                  const config::LabTopologyConfig& world) {
  if (apps.size() > config::kMaxWorldServers) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "--origin: allowed at most " + std::to_string(config::kMaxWorldServers) + " times");
  }
  std::string names;
  for (const config::WorldRegionConfig& region : world.regions) names.append(" ").append(region.name);
  for (const OriginOption& each : apps) {
    const auto is_named = [&](const config::WorldRegionConfig& region) { return region.name == each.region; };
    if (each.region.empty() || std::any_of(world.regions.begin(), world.regions.end(), is_named)) continue;
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "--origin: there is no region '" + each.region + "'; the regions are" + names);
  }
  return {};
}

Result<void> resolve_app_addresses(UserApp& app) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = getaddrinfo(app.host.c_str(), std::to_string(app.port).c_str(), &hints, &found)) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "--origin '" + app.url + "': cannot resolve " + app.host + ": " + gai_strerror(error));
  }
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next)
    app.addresses.push_back(SocketAddress::from_sockaddr(each->ai_addr, each->ai_addrlen));
  freeaddrinfo(found);
  return {};
}

}  // namespace meridian::lab

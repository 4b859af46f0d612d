#include "config/fleet/credential_bindings.h"

#include <algorithm>
#include <map>
#include <set>

#include "config/fleet/flattening.h"
#include "config/fleet/site_resources.h"
#include "lib/base/digest.h"
#include "lib/http/text/chars.h"

namespace meridian::config {
namespace {

// Beyond this many steps the bindings are unknown, and a site's token must leave the routing as it is.
constexpr std::size_t kMaxBindingSteps = 50'000;

// The settings that decide where requests go and which credentials they carry. An entry is replaced as a
// whole by a rule. Texts are digests, so that the cost of a step does not depend on their length.
struct Routing {
  struct Server {
    std::string url;         // empty for a further attempt at the same origins
    std::string host;        // the Host of a further attempt
    std::string credential;  // of a bucket; may be empty
    auto operator<=>(const Server&) const = default;
  };
  std::map<std::string, std::set<Server>> servers;
  std::map<std::string, std::string> identity;     // the Host, and how the server is verified
  std::map<std::string, std::string> credentials;  // "" if a rule removes the credential
  auto operator<=>(const Routing&) const = default;

  void apply(const Routing& rule) {
    for (const auto& [key, value] : rule.servers) servers[key] = value;
    for (const auto& [key, value] : rule.identity) identity[key] = value;
    for (const auto& [key, value] : rule.credentials) credentials[key] = value;
  }
  std::size_t steps() const {
    std::size_t count = 1;
    for (const auto& [key, list] : servers) count *= list.size() + 1;
    return count * (credentials.size() + 1);
  }
};

// The routing of the site itself, followed by that of each rule that changes it, with the rule's conditions.
using RoutingLayers = std::vector<std::pair<std::string, Routing>>;
// For each server, the credentials that it receives, each with the server's identity.
using CredentialBindings = std::map<std::string, std::set<std::string>>;

std::string credential_slot(std::string key) {
  std::ranges::transform(key, key.begin(), http::to_lower);
  return key;
}

// `rule` is nullptr for the site itself.
Routing routing_without_credentials(const SiteConfig& values, const SiteOverrides* rule,
                                    bool counts_redirects) {
  Routing routing;
  const auto sets = [rule](std::string_view key) { return rule == nullptr || rule->overrides_key(key); };
  const auto add = [&](const char* key, const std::vector<OriginConfig>& origins, const std::string& host) {
    std::set<Routing::Server>& servers = routing.servers[key];
    for (const OriginConfig& origin : origins)
      servers.insert(
          {sha256(origin.url), sha256(host), origin.s3 ? sha256(origin.s3->credentials_file) : ""});
    if (origins.empty() && !host.empty()) servers.insert({"", sha256(host), ""});
  };
  if (sets("origins")) add("origins", values.origins, "");
  if (sets("on_response")) add("on_response", {}, "");
  const UpstreamTlsConfig& tls = values.upstream.tls;
  for (const ResponseRuleConfig& each : values.on_response) {
    if (each.next) add("on_response", each.next->origins, each.next->host_header);
    for (const std::string& pattern : each.follow) {
      if (counts_redirects && pattern != "self")
        routing.servers["on_response"].insert({sha256(pattern), "", ""});
    }
  }
  const std::pair<const char*, std::string> identity[] = {
      {"host_header", show(HostChoice{}, values.host_header)},
      {"health_check", values.health_check ? values.health_check->host : ""},
      {"upstream.tls.verify", show(Flag{}, tls.verify)},
      {"upstream.tls.ca", tls.ca_file},
      {"upstream.tls.server_name", tls.server_name}};
  for (const auto& [key, value] : identity) {
    if (sets(key)) routing.identity[key] = sha256(value);
  }
  return routing;
}

RoutingLayers routing_layers(const SiteConfig& site) {
  std::set<std::string> slots;
  std::map<const RuleConfig*, std::map<std::string, std::string>> credentials;
  for (const ResourceUse& use : find_resource_uses(site, {Reach::kSecret})) {
    if (use.key.ends_with("s3.credentials")) continue;
    // Added header lines ("+Name") accumulate, so each has a slot of its own.
    const bool accumulates = use.key.find(".+") != std::string::npos;
    const std::string slot = credential_slot(use.key) + (accumulates ? use.value : "");
    slots.insert(slot);
    credentials[use.rule][slot] = sha256(slot + use.value);
  }
  // The target of a redirect receives no configured headers but these.
  const bool counts_redirects = std::ranges::any_of(slots, [](const std::string& slot) {
    return slot.find("user-agent") != std::string::npos || slot.find("accept") != std::string::npos;
  });
  RoutingLayers layers;
  layers.emplace_back("", routing_without_credentials(site, nullptr, counts_redirects)).second.credentials =
      credentials[nullptr];
  for (const RuleConfig& rule : site.rules) {
    Routing routing =
        routing_without_credentials(rule.settings->values, rule.settings.get(), counts_redirects);
    routing.credentials = credentials[&rule];
    std::vector<std::string> keys = rule.settings->keys;
    for (const HeaderValue& header : rule.settings->values.request_headers)
      keys.push_back(credential_slot("request_headers." + header.name));
    for (const std::string& key : keys) {
      if (slots.contains(key)) routing.credentials.emplace(key, "");
    }
    if (routing != Routing()) layers.emplace_back(rule_scope(rule), std::move(routing));
  }
  return layers;
}

// Returns the routing for each subset of the rules, or an empty set beyond kMaxBindingSteps.
std::set<Routing> routing_combinations(const RoutingLayers& layers) {
  std::set<Routing> all = {layers.front().second};
  std::size_t steps = 0;
  for (const auto& [scope, layer] : layers) {
    for (Routing& routing : std::vector<Routing>(all.begin(), all.end())) {
      routing.apply(layer);
      steps += routing.steps();
      if (steps > kMaxBindingSteps) return {};
      all.insert(std::move(routing));
    }
  }
  return all;
}

CredentialBindings credential_bindings(const Routing& routing) {
  CredentialBindings bindings;
  std::string of_origins, of_others;
  for (const auto& [key, value] : routing.identity) {
    of_origins += value;
    // The server name applies only to the site's own origins.
    of_others += key == "upstream.tls.server_name" ? sha256("") : value;
  }
  const auto add = [&](const Routing::Server& server, const std::string& host, const std::string& identity) {
    std::set<std::string>& sent = bindings[server.url + host];
    if (!server.credential.empty()) sent.insert(server.credential + identity);
    for (const auto& [slot, credential] : routing.credentials) {
      if (!credential.empty()) sent.insert(credential + identity);
    }
  };
  const std::set<Routing::Server>& origins = routing.servers.at("origins");
  for (const Routing::Server& origin : origins) add(origin, origin.host, of_origins);
  for (const Routing::Server& next : routing.servers.at("on_response")) {
    if (next.url.empty()) {
      for (const Routing::Server& origin : origins) add(origin, next.host, of_origins);
    } else {
      add(next, next.host, of_others);
    }
  }
  return bindings;
}

}  // namespace

bool keeps_credential_bindings(const SiteConfig& before, const SiteConfig& after) {
  if (find_resource_uses(after, {Reach::kSecret}).empty()) return true;
  const RoutingLayers old_layers = routing_layers(before), new_layers = routing_layers(after);
  if (old_layers == new_layers) return true;

  CredentialBindings configured;
  for (const Routing& routing : routing_combinations(old_layers)) {
    for (const auto& binding : credential_bindings(routing)) {
      std::erase_if(configured.insert(binding).first->second,
                    [&](const std::string& credential) { return !binding.second.contains(credential); });
    }
  }
  const std::set<Routing> combinations = routing_combinations(new_layers);
  for (const Routing& routing : combinations) {
    for (const auto& [server, sent] : credential_bindings(routing)) {
      if (!std::ranges::includes(configured[server], sent)) return false;
    }
  }
  return !combinations.empty();
}

}  // namespace meridian::config

#include "control-plane/cli/configuration/router_config.h"

#include <algorithm>

#include "config/derived/announced.h"
#include "config/load/join_options.h"
#include "control-plane/cli/output/output.h"
#include "lib/base/bounded_file.h"

namespace meridian::cli {
namespace {

using config::BgpRouterConfig;
using config::RoutePreference;

// Number of AS path prepends; enough to make routers prefer any other path.
constexpr int kPrepended = 3;

struct Family {
  int family;
  std::string_view number;
  std::string_view channel;
};
constexpr Family kFamilies[] = {{AF_INET, "4", "ipv4"}, {AF_INET6, "6", "ipv6"}};

std::string bird_text(const std::string& text) { return "\"" + text + "\""; }

std::string format_networks(const config::AnnounceConfig& announce, int family) {
  std::string list;
  for (const Cidr& network : config::all_bgp_prefixes(announce)) {
    if (network.base_address().family() == family) list += (list.empty() ? "" : ", ") + network.to_string();
  }
  return list;
}

// Generates the BGP export filters. An edge makes a route less preferred by putting its address on a separate
// network interface, which the condition `is_low` matches. Such routes get AS path prepending and the
// GRACEFUL_SHUTDOWN community (RFC 8326). iBGP cannot prepend, so it lowers the local preference instead.
std::string filters(const config::AnnounceConfig& announce, const std::string& is_low) {
  std::string text;
  for (const Family& family : kFamilies) {
    const std::string networks = format_networks(announce, family.family);
    if (networks.empty()) continue;
    std::string begin = " {\n  if net !~ [ ";
    begin.append(networks).append(" ] then reject;\n  if ").append(is_low).append(" then {\n");
    text += "filter services" + std::string(family.number) + begin;
    for (int i = 0; i < kPrepended; ++i)
      text += "    bgp_path.prepend(" + std::to_string(announce.bgp->own_as) + ");\n";
    text += "    bgp_community.add((65535, 0));\n  }\n  accept;\n}\n";
    text += "filter services" + std::string(family.number) + "_inside" + begin +
            "    bgp_local_pref = 0;\n  }\n  accept;\n}\n\n";
  }
  return text;
}

// Returns the local address from `sources` for a multihop BGP session to `address`; BIRD needs it for BFD.
// Returns nullptr if the router is directly connected, or if no source has the same address family.
const SocketAddress* source_to(const BgpRouterConfig& router, const SocketAddress& address,
                               const std::vector<SocketAddress>& sources) {
  const auto found = std::find_if(sources.begin(), sources.end(), [&](const SocketAddress& source) {
    return router.hops > 1 && source.family() == address.family();
  });
  return found == sources.end() ? nullptr : &*found;
}

std::string session(const config::AnnounceConfig& announce, const BgpRouterConfig& router,
                    const SocketAddress& address, const std::string& name, const std::string& password,
                    const SocketAddress* source) {
  const config::BgpConfig& bgp = *announce.bgp;
  const Family& family = kFamilies[address.family() == AF_INET6 ? 1 : 0];
  if (format_networks(announce, family.family).empty()) return {};
  std::string text = "protocol bgp " + name + " {\n";
  const auto add = [&](const std::string& line) { text += "  " + line + ";\n"; };
  add("local " + (source == nullptr ? std::string() : source->ip() + " ") + "as " +
      std::to_string(bgp.own_as));
  add("neighbor " + address.ip() + " as " + std::to_string(router.as_number));
  add(router.hops == 1 ? "direct" : "multihop " + std::to_string(router.hops));
  if (!password.empty()) add("password " + bird_text(password));
  add("hold time " + std::to_string(bgp.hold_s));
  // Reconnect quickly: by default BIRD waits a minute or more after a failure.
  add("connect delay time 1");
  add("connect retry time 5");
  // Cap the reconnect backoff at 10 seconds. BIRD doubles it after each BFD failure, and its default cap is 5
  // minutes.
  add("error wait time 2, 10");
  add("error forget time 60");
  if (bgp.bfd_ms != 0 && (router.hops == 1 || source != nullptr)) add("bfd on");
  // Disable graceful restart, because routers must withdraw the route when BIRD or the machine goes down.
  add("graceful restart off");
  const std::string filter =
      "services" + std::string(family.number) + (router.as_number == bgp.own_as ? "_inside" : "");
  text += "  " + std::string(family.channel) + " {\n    import none;\n    export filter " + filter +
          ";\n  };\n}\n";
  return text;
}

// Merges the edges' BGP announcement settings into one configuration with the IP addresses and prefixes of
// all edges. All other settings, including the BGP peers, come from the first edge.
config::AnnounceConfig merged(const std::vector<config::AnnounceConfig>& edges) {
  config::AnnounceConfig all = edges.front();
  for (std::size_t i = 1; i < edges.size(); ++i) {
    all.addresses.insert(all.addresses.end(), edges[i].addresses.begin(), edges[i].addresses.end());
    all.networks.insert(all.networks.end(), edges[i].networks.begin(), edges[i].networks.end());
  }
  return all;
}

Result<std::string> read_password(const std::string& file) {
  if (file.empty()) return std::string();
  Result<std::string> password = read_first_line(file);
  if (!password) return make_user_error(password.error().context);
  if (password->empty() || password->find('"') != std::string::npos)
    return make_user_error(file + ": the first line must be a password without quotation marks");
  return password;
}

Result<std::vector<std::string>> read_passwords(const config::BgpConfig& bgp) {
  std::vector<std::string> passwords;
  for (const BgpRouterConfig& router : bgp.routers) {
    auto password = read_password(router.password_file);
    if (!password) return Failure(password.error());
    passwords.push_back(*std::move(password));
  }
  return passwords;
}

Result<std::vector<SocketAddress>> read_sources(const std::vector<std::string>& texts) {
  std::vector<SocketAddress> sources;
  for (const std::string& text : texts) {
    const auto source = SocketAddress::from_ip(text, 0);
    const bool is_second =
        source && std::any_of(sources.begin(), sources.end(),
                              [&](const SocketAddress& other) { return other.family() == source->family(); });
    if (!source || source->is_unspecified() || is_second)
      return make_user_error("--source " + text +
                             ": expected one address of this machine for IPv4, and one for IPv6");
    sources.push_back(*source);
  }
  return sources;
}

// Returns a BIRD configuration in which the edge's device and addresses are replaced by fixed placeholders.
// Two edges' results are equal if their BGP session settings are equal.
std::string bgp_session_settings(const config::AnnounceConfig& announce) {
  config::AnnounceConfig same = announce;
  same.device = "same";
  same.addresses.clear();
  same.networks = {*Cidr::parse("0.0.0.0/0"), *Cidr::parse("::/0")};
  return generate_bird_config({same}, std::vector<std::string>(announce.bgp->routers.size()));
}

// `meridian-edge --join` supplies the keys that such a file lacks. BIRD needs none of their values.
Result<config::EdgeConfig> load_own_or_joining_config(const std::string& file) {
  if (Result<config::EdgeConfig> own = config::load_edge_config(file)) return own;
  config::Warnings unread;
  return config::load_joining_edge_config(file, unread, [](config::EdgeConfig& config) -> Result<void> {
    if (!config.control) config.control.emplace();
    if (config.control->servers.empty()) config.control->servers = {"https://localhost:7400"};
    config.control->data_folder = config.control->join_token_file = "/unused";
    config.allow_files.clear();
    if (!config.listen.empty()) return {};
    for (const char* const any : {"0.0.0.0", "::"})
      config.listen.emplace_back().address = *SocketAddress::from_ip(any, 80);
    return {};
  });
}

}  // namespace

std::string generate_bird_config(const std::vector<config::AnnounceConfig>& edges,
                                 const std::vector<std::string>& passwords,
                                 const std::vector<SocketAddress>& sources) {
  const config::AnnounceConfig announce = merged(edges);
  const config::BgpConfig& bgp = *announce.bgp;
  std::string devices, others, is_low;
  for (const config::AnnounceConfig& edge : edges) {
    const std::string normal = bird_text(config::device_for_preference(edge, RoutePreference::kNormal));
    const std::string low = bird_text(config::device_for_preference(edge, RoutePreference::kLow));
    devices.append(devices.empty() ? "" : ", ").append(normal).append(", ").append(low);
    others.append("-").append(bird_text(edge.device + "*")).append(", ");
    is_low.append(is_low.empty() ? "" : " || ").append("ifname = ").append(low);
  }
  std::string text =
      "# BIRD 2 announces what a Meridian edge has on its devices. Made by `meridian bird`; make it again "
      "when\n"
      "# `announce` in the edge's configuration has changed.\n\nlog syslog all;\n";
  // Exclude the service addresses from the router ID: edges share them, and the ID must be unique.
  text += bgp.router_id.empty() ? "router id from " + others + "\"*\";\n\n"
                                : "router id " + bgp.router_id + ";\n\n";
  text += "protocol device {\n}\n\nprotocol direct services {\n  ipv4;\n  ipv6;\n  interface " + devices +
          ";\n}\n\n";
  if (bgp.bfd_ms != 0) {
    const std::string rate = " { interval " + std::to_string(bgp.bfd_ms) + " ms; multiplier 3; };\n";
    text +=
        "protocol bfd {\n  interface \"*\"" + rate + (sources.empty() ? "" : "  multihop" + rate) + "}\n\n";
  }
  text += filters(announce, is_low);
  std::size_t number = 0;
  for (std::size_t i = 0; i < bgp.routers.size(); ++i) {
    for (const SocketAddress& address : bgp.routers[i].addresses) {
      text += session(announce, bgp.routers[i], address, "router" + std::to_string(++number), passwords[i],
                      source_to(bgp.routers[i], address, sources));
    }
  }
  return text;
}

Result<void> print_bird_config(const CliOptions& options) {
  std::vector<config::AnnounceConfig> edges;
  std::vector<std::string> passwords;
  for (const std::string& file : options.files) {
    auto config = load_own_or_joining_config(file);
    if (!config) return Failure(config.error());
    if (!config->announce || !config->announce->bgp)
      return make_user_error(file + ": `announce.bgp` is missing; it says which routers get the addresses");
    auto read = read_passwords(*config->announce->bgp);
    if (!read) return Failure(read.error());
    if (edges.empty()) passwords = *std::move(read);
    for (const config::AnnounceConfig& edge : edges) {
      if (edge.device == config->announce->device)
        return make_user_error(file +
                               ": `announce.device` must be one that no other edge of the machine has");
    }
    edges.push_back(*std::move(config->announce));
    if (bgp_session_settings(edges.back()) != bgp_session_settings(edges.front()))
      return make_user_error(file + ": `announce.bgp` must be the same as in " + options.files.front());
  }
  const auto sources = read_sources(options.sources);
  if (!sources) return Failure(sources.error());
  print(generate_bird_config(edges, passwords, *sources));
  return {};
}

}  // namespace meridian::cli

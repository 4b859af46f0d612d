#include "deploy/lab/bgp.h"

#include <algorithm>

#include "deploy/lab/network.h"

namespace meridian::lab {
namespace {

// First private-use AS number (RFC 6996).
constexpr std::size_t kFirstPrivateAsn = 64'512;

std::string as_number(const LabService& service) {
  return std::to_string(kFirstPrivateAsn + service.network_index);
}

// Base of the BGP local preference. A route's preference is this value minus the link delay in microseconds,
// which is at most one minute.
constexpr std::int64_t kMaxPreference = 60'000'000;

// Returns the import filter for a region's routes. Routes with the GRACEFUL_SHUTDOWN community (RFC 8326) get
// the lowest preference.
std::string bgp_import_filter(const LabLayout& layout, const LabService& region, const LabService& router) {
  const std::int64_t delay_us =
      link_shape_between(layout.world, region.network_index, router.network_index).delay_ns / 1000;
  return "{\n    import filter {\n      bgp_local_pref = " +
         std::to_string(std::max<std::int64_t>(kMaxPreference - delay_us, 1)) +
         ";\n      if (65535, 0) ~ bgp_community then bgp_local_pref = 0;\n      accept;\n    };\n"
         "    export none;\n  };\n}\n";
}

}  // namespace

AnycastAddresses edge_anycast_addresses(const LabService& edge) {
  const std::string number = std::to_string(edge.host - kFirstEdgeHost + 1);
  return {"198.19.0." + number, "2001:db8:ffff::" + number};
}

std::vector<AnycastAddresses> all_anycast_addresses(const LabLayout& layout) {
  std::vector<AnycastAddresses> longest;
  for (const LabService* bird : layout.find_services(ServiceRole::kBird)) {
    std::vector<AnycastAddresses> here;
    for (const LabService* edge : layout.find_services(ServiceRole::kEdge, bird->network_index))
      here.push_back(edge_anycast_addresses(*edge));
    if (here.size() > longest.size()) longest = std::move(here);
  }
  return longest;
}

std::string edge_announce_config(const LabLayout& layout, const LabService& edge) {
  const auto birds = layout.find_services(ServiceRole::kBird, edge.network_index);
  if (birds.empty()) return "";
  const AnycastAddresses own = edge_anycast_addresses(edge);
  std::string text = "announce:\n  device: edge" + std::to_string(edge.host - kFirstEdgeHost + 1) +
                     "\n  addresses: [\"" + own.v4 + "\", \"" + own.v6 +
                     "\"]\n  bgp:\n    as: " + as_number(*birds.front()) + "\n    routers:\n";
  for (const LabService* router : layout.find_services(ServiceRole::kRouter))
    text.append("      - { as: ")
        .append(as_number(*router))
        .append(", addresses: [\"")
        .append(router->ipv4())
        .append("\", \"")
        .append(router->ipv6())
        .append("\"] }\n");
  return text;
}

std::string client_router_bird_config(const LabLayout& layout, const LabService& router) {
  std::string text =
      "log stderr all;\nrouter id " + router.ipv4() +
      ";\nprotocol device { }\nprotocol bfd { interface \"*\" { interval 100 ms; multiplier 3; }; }\n"
      "protocol kernel { ipv4 { import none; export where source = RTS_BGP; }; }\n"
      "protocol kernel { ipv6 { import none; export where source = RTS_BGP; }; }\n"
      "template bgp region {\n  local as " +
      as_number(router) + ";\n  direct;\n  passive on;\n  bfd on;\n  error wait time 1, 2;\n}\n";
  for (const LabService* bird : layout.find_services(ServiceRole::kBird)) {
    const std::string how = bgp_import_filter(layout, *bird, router);
    for (const auto& [address, family] : {std::pair(bird->ipv4(), "ipv4"), {bird->ipv6(), "ipv6"}}) {
      text.append("protocol bgp from region {\n  neighbor ")
          .append(address)
          .append(" as ")
          .append(as_number(*bird))
          .append(";\n  ")
          .append(family)
          .append(" ")
          .append(how);
    }
  }
  return text;
}

}  // namespace meridian::lab

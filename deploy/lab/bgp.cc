#include "deploy/lab/bgp.h"

#include <algorithm>

#include "deploy/lab/network.h"

namespace meridian::lab {
namespace {

// First private-use AS number (RFC 6996).
constexpr std::size_t kFirstSystem = 64'512;

std::string system_of(const Service& service) { return std::to_string(kFirstSystem + service.network_index); }

// Local preference is this value minus the link delay in microseconds, which is at most one minute.
constexpr std::int64_t kMaxPreference = 60'000'000;

// Returns the import filter for a region's routes. Routes with the GRACEFUL_SHUTDOWN community (RFC 8326) get
// the lowest preference.
std::string import_from(const LabLayout& layout, const Service& region, const Service& router) {
  const std::int64_t delay_us =
      link_shape_between(layout.world, region.network_index, router.network_index).delay_ns / 1000;
  return "{\n    import filter {\n      bgp_local_pref = " +
         std::to_string(std::max<std::int64_t>(kMaxPreference - delay_us, 1)) +
         ";\n      if (65535, 0) ~ bgp_community then bgp_local_pref = 0;\n      accept;\n    };\n"
         "    export none;\n  };\n}\n";
}

}  // namespace

AnycastAddresses edge_anycast_addresses(const Service& edge) {
  const std::string number = std::to_string(edge.host - kFirstEdge + 1);
  return {"198.19.0." + number, "2001:db8:ffff::" + number};
}

std::vector<AnycastAddresses> all_anycast_addresses(const LabLayout& layout) {
  std::vector<AnycastAddresses> most;
  for (const Service* bird : layout.find_services(ServiceRole::kBird)) {
    std::vector<AnycastAddresses> here;
    for (const Service* edge : layout.find_services(ServiceRole::kEdge, bird->network_index))
      here.push_back(edge_anycast_addresses(*edge));
    if (here.size() > most.size()) most = std::move(here);
  }
  return most;
}

std::string edge_announce_config(const LabLayout& layout, const Service& edge) {
  const auto birds = layout.find_services(ServiceRole::kBird, edge.network_index);
  if (birds.empty()) return "";
  const AnycastAddresses own = edge_anycast_addresses(edge);
  std::string text = "announce:\n  device: edge" + std::to_string(edge.host - kFirstEdge + 1) +
                     "\n  addresses: [\"" + own.v4 + "\", \"" + own.v6 +
                     "\"]\n  bgp:\n    as: " + system_of(*birds.front()) + "\n    routers:\n";
  for (const Service* router : layout.find_services(ServiceRole::kRouter))
    text.append("      - { as: ")
        .append(system_of(*router))
        .append(", addresses: [\"")
        .append(router->ipv4())
        .append("\", \"")
        .append(router->ipv6())
        .append("\"] }\n");
  return text;
}

std::string client_router_bird_config(const LabLayout& layout, const Service& router) {
  std::string text =
      "log stderr all;\nrouter id " + router.ipv4() +
      ";\nprotocol device { }\nprotocol bfd { interface \"*\" { interval 100 ms; multiplier 3; }; }\n"
      "protocol kernel { ipv4 { import none; export where source = RTS_BGP; }; }\n"
      "protocol kernel { ipv6 { import none; export where source = RTS_BGP; }; }\n"
      "template bgp region {\n  local as " +
      system_of(router) + ";\n  direct;\n  passive on;\n  bfd on;\n  error wait time 1, 2;\n}\n";
  for (const Service* bird : layout.find_services(ServiceRole::kBird)) {
    const std::string how = import_from(layout, *bird, router);
    for (const auto& [address, family] : {std::pair(bird->ipv4(), "ipv4"), {bird->ipv6(), "ipv6"}}) {
      text.append("protocol bgp from region {\n  neighbor ")
          .append(address)
          .append(" as ")
          .append(system_of(*bird))
          .append(";\n  ")
          .append(family)
          .append(" ")
          .append(how);
    }
  }
  return text;
}

}  // namespace meridian::lab

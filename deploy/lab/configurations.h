#pragma once

#include <string>
#include <vector>

#include "deploy/lab/layout.h"

// The configurations of a world's programs, and how they are started. Pure functions: text out, nothing
// written.
namespace meridian::lab {

// Where the files of a world are.
struct LabPaths {
  std::string state;     // absolute
  std::string programs;  // with meridian-edge and the others

  std::string service_dir(const Service& service) const { return state + "/" + service.name; }
  std::string log_file(const Service& service) const { return service_dir(service) + "/log"; }
  std::string config_file(const Service& service) const { return service_dir(service) + "/config"; }
  std::string login_file() const { return state + "/login.json"; }
  std::string fleet_config_file() const { return state + "/fleet.yaml"; }
  std::string root_zone_file() const { return state + "/root.zone"; }
  std::string site_content_dir() const { return state + "/site"; }
  std::string cluster_key_file() const { return state + "/cluster.key"; }
  // The CA of an HTTPS lab, and the certificate that a region's edges serve.
  std::string site_ca_file() const { return state + "/ca.pem"; }
  std::string site_key_file() const { return state + "/site.key"; }
  std::string site_certificate_file(const std::string& region) const { return state + "/" + region + ".crt"; }
  std::string viewer_token_file() const { return state + "/viewer.token"; }
  std::string join_token_file(const Service& edge) const { return service_dir(edge) + ".token"; }
  // The authority's file at the first node, which creates it.
  std::string cluster_ca_file(const LabLayout& layout) const;
  std::string admin_token_file(const LabLayout& layout) const;
};

// Ports, the same in every region.
inline constexpr unsigned kControlPort = 7400, kEtcdPort = 2379, kEtcdPeerPort = 2380, kOriginPort = 8000,
                          kOriginAdminPort = 8001, kEdgePort = 80, kEdgeAdminPort = 9180,
                          kEdgePeerPort = 7443, kNameServerAdminPort = 9153, kDnsPort = 53;
// The OriginRelay has kOriginPort, and meridian-origin listens behind it.
inline constexpr unsigned kOriginBackendPort = 8002;

// The content of config_of(service); "" for programs that are started with options alone.
std::string service_config_text(const LabLayout& layout, const Service& service, const LabPaths& folders);
// The program with its arguments.
std::vector<std::string> service_command_line(const LabLayout& layout, const Service& service,
                                              const LabPaths& folders);

// The URL of an origin in the fleet configuration.
std::string origin_url(const LabLayout& layout, const Service& origin);
// The fleet's document.
std::string fleet_config_text(const LabLayout& layout);
// The zone that resolvers use instead of the root of the DNS: the site's own name, and its zone's servers.
std::string root_zone_text(const LabLayout& layout);

}  // namespace meridian::lab

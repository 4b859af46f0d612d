#pragma once

#include <string>
#include <vector>

#include "deploy/lab/layout.h"

// Generates the configuration files and command lines of a lab's programs. These functions only return text
// and write no files.
namespace meridian::lab {

// The paths of a lab's files.
struct LabPaths {
  std::string state;     // absolute path of the lab's state directory
  std::string programs;  // directory that contains meridian-edge and the other programs

  std::string service_dir(const LabService& service) const { return state + "/" + service.name; }
  std::string log_file(const LabService& service) const { return service_dir(service) + "/log"; }
  std::string config_file(const LabService& service) const { return service_dir(service) + "/config"; }
  std::string login_file() const { return state + "/login.json"; }
  std::string fleet_config_file() const { return state + "/fleet.yaml"; }
  std::string root_zone_file() const { return state + "/root.zone"; }
  std::string site_content_dir() const { return state + "/site"; }
  std::string cluster_key_file() const { return state + "/cluster.key"; }
  // Paths of an HTTPS lab's CA certificate, and of the key and certificate that a region's edges serve.
  std::string site_ca_file() const { return state + "/ca.pem"; }
  std::string site_key_file() const { return state + "/site.key"; }
  std::string site_certificate_file(const std::string& region) const { return state + "/" + region + ".crt"; }
  // Returns the file in which `meridian-control init` keeps the token for edges or for name servers.
  std::string join_token_file(const LabLayout& layout, ServiceRole role) const;
  // Returns the path of the cluster CA certificate on the first control node, which creates it.
  std::string cluster_ca_file(const LabLayout& layout) const;
  std::string admin_token_file(const LabLayout& layout) const;
};

// Ports of the lab's services, identical in every region.
inline constexpr unsigned kControlPort = 7400, kEtcdPort = 2379, kEtcdPeerPort = 2380, kOriginPort = 8000,
                          kOriginAdminPort = 8001, kEdgePort = 80, kEdgeAdminPort = 9180,
                          kEdgePeerPort = 7443, kNameServerAdminPort = 9153, kDnsPort = 53;
// meridian-origin listens on this port, behind the OriginRelay on kOriginPort.
inline constexpr unsigned kOriginBackendPort = 8002;

// Returns the content of the service's configuration file, or "" for programs configured only by command-line
// options.
std::string generate_service_config(const LabLayout& layout, const LabService& service,
                                    const LabPaths& folders);
// Returns the command line that starts the service.
std::vector<std::string> service_command_line(const LabLayout& layout, const LabService& service,
                                              const LabPaths& folders);

// Returns the origin's URL for the fleet configuration.
std::string origin_url(const LabLayout& layout, const LabService& origin);
// Returns the lab's fleet configuration as YAML.
std::string generate_fleet_config(const LabLayout& layout);
// Returns the zone file that the lab's resolvers use as the DNS root: the sites' host names, and the
// delegation of the fleet's zone.
std::string generate_root_zone(const LabLayout& layout);

}  // namespace meridian::lab

#include "deploy/lab/configurations.h"

#include <algorithm>

#include "deploy/lab/bgp.h"
#include "deploy/lab/brownout_injector.h"
#include "deploy/lab/network.h"
#include "lib/wire/json.h"

namespace meridian::lab {
namespace {

constexpr std::string_view kWritten = "# Written by meridian-lab.\n";

// Quotes a string for YAML, which accepts JSON strings.
std::string yaml_text(std::string_view text) {
  std::string to;
  wire::append_json_string(text, to);
  return to;
}

std::string flow_list(const std::vector<std::string>& texts) {
  std::string list = "[";
  for (const std::string& text : texts) list.append(list.size() > 1 ? ", " : "").append(yaml_text(text));
  return list + "]";
}

std::vector<std::string> urls(const std::vector<const LabService*>& services, std::string_view scheme,
                              unsigned port) {
  std::vector<std::string> urls;
  urls.reserve(services.size());
  for (const LabService* service : services) urls.push_back(service->url(scheme, port));
  return urls;
}

std::string control_servers(const LabLayout& layout) {
  return flow_list(urls(layout.find_services(ServiceRole::kControl), "https", kControlPort));
}

// Returns `listen` entries for the service's IPv4 and IPv6 addresses and those in `more`. `keys` is appended
// to each entry.
std::string listeners(const LabService& service, unsigned port, const std::vector<std::string>& more = {},
                      const std::string& keys = "") {
  const std::string end = ":" + std::to_string(port);
  std::string text;
  std::vector<std::string> all = {service.ipv4(), service.ipv6()};
  all.insert(all.end(), more.begin(), more.end());
  for (std::string& ip : all) {
    if (ip.find(':') != ip.npos) ip.insert(0, "[").append("]");
    text.append("  - { address: ").append(yaml_text(ip.append(end))).append(keys).append(" }\n");
  }
  return text;
}

// Returns the file of a node of a cluster. `meridian-control init` writes that of a single node itself.
std::string control_node_config(const LabLayout& layout, const LabService& service, const LabPaths& folders) {
  return "node: " + service.name + "\nlisten: " + service.endpoint(kControlPort) +
         "\ndata: " + yaml_text(folders.service_dir(service)) + "\nnodes: " + control_servers(layout) +
         "\ntls: { own: true }\ndefault_health: true\nstrict_access: true\ncluster_key: " +
         yaml_text(folders.cluster_key_file()) + "\netcd: { endpoints: " +
         flow_list(urls(layout.find_services(ServiceRole::kEtcd), "http", kEtcdPort)) + " }\n";
}

std::string name_server_config(const LabLayout& layout, const LabService& service) {
  const std::string geo = layout.geo.empty() ? "" : "geo: { databases: " + flow_list(layout.geo) + " }\n";
  return "listen:\n" + listeners(service, kDnsPort) + geo +
         "admin: " + service.endpoint(kNameServerAdminPort) + "\n";
}

std::string edge_config_yaml(const LabLayout& layout, const LabService& service, const LabPaths& folders) {
  const std::string announced = edge_announce_config(layout, service);
  const AnycastAddresses anycast = edge_anycast_addresses(service);
  const auto more = announced.empty() ? std::vector<std::string>() : std::vector{anycast.v4, anycast.v6};
  std::string listen = "listen:\n" + listeners(service, kEdgePort, more);
  if (layout.world.https) {
    listen +=
        listeners(service, layout.port(), more,
                  ", tls: { certificate: " +
                      yaml_text(folders.site_certificate_file(layout.network_names[service.network_index])) +
                      ", key: " + yaml_text(folders.site_key_file()) + " }");
  }
  // `meridian bird` reads this file too, so it must be complete without the flags.
  return listen + announced + "admin: { address: " + service.endpoint(kEdgeAdminPort) +
         " }\nworkers: 1\nregion: " + layout.network_names[service.network_index] +
         "\npeers: { self: " + service.name + ", listen: " + service.endpoint(kEdgePeerPort) +
         " }\ncontrol:\n  servers: " + control_servers(layout) +
         "\n  data: " + yaml_text(folders.service_dir(service)) +
         "\n  join_token: " + yaml_text(folders.join_token_file(layout, ServiceRole::kEdge)) +
         "\nallow_files: [/]\ncache: { ram: 32MiB }\n";
}

std::string unbound_config(const LabLayout& layout, const LabService& service, const LabPaths& folders) {
  const bool sends_client_subnet = service.kind == "subnet";
  std::string text =
      "server:\n"
      "  directory: \"\"\n  chroot: \"\"\n  username: \"\"\n  pidfile: \"\"\n"
      "  do-daemonize: no\n  use-syslog: no\n  logfile: \"\"\n  verbosity: 0\n"
      "  num-threads: 1\n  so-reuseport: no\n  msg-cache-size: 1m\n  rrset-cache-size: 2m\n"
      // Narrow the port range, because preparing all ports takes most of unbound's startup time.
      "  outgoing-port-avoid: 0-65535\n  outgoing-port-permit: 20000-21000\n"
      "  outgoing-range: 128\n  num-queries-per-thread: 64\n  edns-buffer-size: 1232\n"
      "  access-control: 0.0.0.0/0 allow\n  access-control: ::/0 allow\n"
      "  local-zone: \"test.\" nodefault\n  local-zone: \"localhost.\" nodefault\n"
      "  local-zone: \"invalid.\" nodefault\n  local-zone: \"home.arpa.\" nodefault\n";
  for (const std::string& address : {service.ipv4(), service.ipv6()})
    text.append("  interface: ")
        .append(address)
        .append("\n  outgoing-interface: ")
        .append(address)
        .append("\n");
  text += std::string("  module-config: \"") + (sends_client_subnet ? "subnetcache iterator" : "iterator") +
          "\"\n";
  for (const LabService* server : layout.find_services(ServiceRole::kNameServer)) {
    if (!sends_client_subnet) break;
    text += "  send-client-subnet: " + server->ipv4() + "\n  send-client-subnet: " + server->ipv6() + "\n";
  }
  if (service.kind == "late") text += "  cache-min-ttl: " + std::to_string(layout.world.late_s) + "\n";
  return text + "remote-control:\n  control-enable: no\nauth-zone:\n  name: \".\"\n  zonefile: " +
         yaml_text(folders.root_zone_file()) +
         "\n  for-downstream: no\n  for-upstream: yes\n  fallback-enabled: no\n";
}

std::vector<std::string> etcd_command_line(const LabLayout& layout, const LabService& service,
                                           const LabPaths& folders) {
  // Set the election timeout to several times the longest RTT between etcd servers.
  std::string cluster;
  std::int64_t longest_ns = 0;
  for (const LabService* each : layout.find_services(ServiceRole::kEtcd)) {
    cluster += (cluster.empty() ? "" : ",") + each->name + "=" + each->url("http", kEtcdPeerPort);
    if (each->network_index != service.network_index)
      longest_ns = std::max(
          longest_ns, link_shape_between(layout.world, each->network_index, service.network_index).delay_ns);
  }
  const std::int64_t election_ms = std::clamp<std::int64_t>(12 * longest_ns / 1'000'000, 1000, 50'000);
  const std::string client = service.url("http", kEtcdPort), peer = service.url("http", kEtcdPeerPort);
  return {"etcd",
          "--name=" + service.name,
          "--data-dir=" + folders.service_dir(service) + "/data",
          "--listen-client-urls=" + client,
          "--advertise-client-urls=" + client,
          "--listen-peer-urls=" + peer,
          "--initial-advertise-peer-urls=" + peer,
          "--initial-cluster=" + cluster,
          "--heartbeat-interval=100",
          "--election-timeout=" + std::to_string(election_ms),
          "--log-level=error"};
}

template <class Where>
std::string where(const Where& place) {
  std::string text = ", country: " + place.country.iso_code();
  if (place.location)
    text += ", location: [" + std::to_string(place.location->latitude) + ", " +
            std::to_string(place.location->longitude) + "]";
  return text;
}

}  // namespace

std::string LabPaths::cluster_ca_file(const LabLayout& layout) const {
  return service_dir(*layout.find_services(ServiceRole::kControl).front()) + "/ca.pem";
}

std::string LabPaths::join_token_file(const LabLayout& layout, ServiceRole role) const {
  return service_dir(*layout.find_services(ServiceRole::kControl).front()) +
         (role == ServiceRole::kEdge ? "/edge-join.token" : "/dns-join.token");
}

std::string LabPaths::admin_token_file(const LabLayout& layout) const {
  return service_dir(*layout.find_services(ServiceRole::kControl).front()) + "/admin.token";
}

std::string generate_service_config(const LabLayout& layout, const LabService& service,
                                    const LabPaths& folders) {
  const std::string written(kWritten);
  switch (service.service_role) {
    case ServiceRole::kControl:
      return layout.world.control.size() == 1 ? "" : written + control_node_config(layout, service, folders);
    case ServiceRole::kNameServer:
      return written + name_server_config(layout, service);
    case ServiceRole::kOrigin:
      return written + "listen: " + service.endpoint(kOriginBackendPort) +
             "\nadmin: " + service.endpoint(kOriginAdminPort) +
             "\nroot: " + yaml_text(folders.site_content_dir()) +
             "\nrules: [ { path: /**, cache_control: \"public, max-age=60\" } ]\n";
    case ServiceRole::kEdge:
      return written + edge_config_yaml(layout, service, folders);
    case ServiceRole::kResolver:
      return written + unbound_config(layout, service, folders);
    case ServiceRole::kRouter:
      return written + client_router_bird_config(layout, service);
    case ServiceRole::kErrors:
      return written + "listen: \"" + (service.kind == "v4" ? "0.0.0.0" : "[::]") + ":" +
             std::to_string(BrownoutInjector::kErrorServerPort) +
             "\"\nfaults: [ { name: brownout, status: 503 } ]\n";
    case ServiceRole::kEtcd:
    case ServiceRole::kBird:  // BIRD's configuration is generated by the command `meridian bird`.
      break;
  }
  return "";
}

std::vector<std::string> service_command_line(const LabLayout& layout, const LabService& service,
                                              const LabPaths& folders) {
  const auto program = [&](const char* name, std::vector<std::string> words = {}) {
    words.insert(words.begin(), {folders.programs + "/" + name, "--config", folders.config_file(service)});
    return words;
  };
  const std::string token = folders.join_token_file(layout, service.service_role);
  const std::string data = folders.service_dir(service);
  switch (service.service_role) {
    case ServiceRole::kEtcd:
      return etcd_command_line(layout, service, folders);
    case ServiceRole::kControl:
      if (&service != layout.find_services(ServiceRole::kControl).front()) return program("meridian-control");
      return program("meridian-control", {"init", "--listen", service.endpoint(kControlPort), "--data", data,
                                          "--node", service.name});
    case ServiceRole::kNameServer:
      return program("meridian-dns", {"--join-file", token, "--name", service.name, "--data", data});
    case ServiceRole::kOrigin:
    case ServiceRole::kErrors:
      return program("meridian-origin");
    case ServiceRole::kEdge:
      return program("meridian-edge", {"--join-file", token, "--address", service.ipv4()});
    case ServiceRole::kBird:
    case ServiceRole::kRouter:
      return {
          "bird", "-f", "-c", folders.config_file(service), "-s", folders.service_dir(service) + "/control"};
    case ServiceRole::kResolver:
      break;
  }
  return {"unbound", "-d", "-c", folders.config_file(service)};
}

std::string origin_url(const LabLayout& layout, const LabService& origin) {
  const std::optional<UserApp>& app = layout.origin_role(origin).app;
  return origin.url(app && app->is_tls ? "https" : "http", kOriginPort) + (app ? app->path : "");
}

std::string generate_fleet_config(const LabLayout& layout) {
  if (!layout.fleet.empty()) return std::string(kWritten) + layout.fleet;
  std::string text(kWritten);
  text += "# Change it, and apply it with `meridian config apply`.\nregions:\n";
  for (std::size_t place = 0; place < layout.world.regions.size(); ++place) {
    const config::WorldRegionConfig& region = layout.world.regions[place];
    text += "  - { name: " + region.name + where(region) + ", capacity: " + std::to_string(region.capacity) +
            ", addresses: " + flow_list(layout.region_addresses(place)) + " }\n";
  }
  text += "health: {}\nsteering:\n  zone: " + std::string(kLabDnsZone) +
          "\n  ttl: " + std::to_string(layout.world.ttl_s) + "s\n";
  std::vector<std::string> anycast;
  for (const AnycastAddresses& each : all_anycast_addresses(layout))
    anycast.insert(anycast.end(), {each.v4, each.v6});
  if (!anycast.empty()) text += "  anycast: " + flow_list(anycast) + "\n";
  text += "  name_servers:\n";
  for (const LabService* server : layout.find_services(ServiceRole::kNameServer)) {
    text += "    - { name: " + server->name + "." + std::string(kLabDnsZone) +
            ", addresses: " + flow_list({server->ipv4(), server->ipv6()}) + " }\n";
  }
  if (!layout.world.places.empty()) text += "places:\n";
  for (std::size_t i = 0; i < layout.world.places.size(); ++i) {
    const std::size_t place = layout.world.regions.size() + i;
    text += "  - { networks: " + flow_list({lab_ipv4_prefix(place), lab_ipv6_prefix(place)}) +
            where(layout.world.places[i]) + " }\n";
  }
  text += "sites:\n  - name: " + std::string(kDefaultSite) + "\n    hosts: [" + std::string(kSiteHost) +
          ", " + std::string(kSiteName) + (anycast.empty() ? "" : ", " + std::string(kAnycastHost)) +
          "]\n    origins:\n";
  for (const LabService* origin : layout.find_services(ServiceRole::kOrigin))
    text += "      - { url: " + yaml_text(origin_url(layout, *origin)) + " }\n";
  for (const OriginRole& role : layout.origins) {
    if (role.app && role.app->is_tls)
      return text + "    upstream: { tls: { server_name: " + yaml_text(role.app->host) + " } }\n";
  }
  return text;
}

std::string generate_root_zone(const LabLayout& layout) {
  std::string text =
      "; Written by meridian-lab.\n"
      ". 3600 IN SOA a.root.lab.test. hostmaster.lab.test. 1 3600 600 86400 60\n"
      ". 3600 IN NS a.root.lab.test.\n";
  for (const CnameAlias& alias : layout.aliases)
    text.append(alias.host).append(". 300 IN CNAME ").append(alias.target).append(".\n");
  for (const AnycastAddresses& each : all_anycast_addresses(layout)) {
    if (layout.families.front().v4 > 0)
      text.append(kAnycastHost).append(". 300 IN A ").append(each.v4).append("\n");
    if (layout.families.front().v6 > 0)
      text.append(kAnycastHost).append(". 300 IN AAAA ").append(each.v6).append("\n");
  }
  for (const LabService* server : layout.find_services(ServiceRole::kNameServer)) {
    const std::string name = layout.name_server_dns_name(*server) + ". ";
    text.append(kLabDnsZone).append(". 3600 IN NS ").append(name).append("\n");
    text.append(name).append("3600 IN A ").append(server->ipv4()).append("\n");
    text.append(name).append("3600 IN AAAA ").append(server->ipv6()).append("\n");
  }
  return text;
}

}  // namespace meridian::lab

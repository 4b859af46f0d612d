#include "deploy/lab/lab_startup.h"

#include <algorithm>
#include <filesystem>

#include "deploy/lab/bgp.h"
#include "deploy/lab/server_check.h"
#include "deploy/lab/state_folder.h"
#include "lib/base/aead.h"

namespace meridian::lab {
namespace {

constexpr std::string_view kDigits = "0123456789abcdef";

// Runs the lab's startup steps in order. Each step fails with a message for the operator.
class LabStartup {
 public:
  LabStartup(const LabLayout& layout, const LabPaths& folders, PacketRouter& router,
             ServiceSupervisor& services)
      : layout_(layout),
        folders_(folders),
        router_(router),
        services_(services),
        control_(*layout.find_services(ServiceRole::kControl).front()) {}

  Result<void> run() {
    for (const auto step :
         {&LabStartup::write_common_files, &LabStartup::start_independent_services,
          &LabStartup::start_control_plane, &LabStartup::log_in, &LabStartup::apply_fleet,
          &LabStartup::await_control_plane, &LabStartup::await_origins, &LabStartup::apply_link_delays,
          &LabStartup::start_edges, &LabStartup::start_birds, &LabStartup::start_name_servers,
          &LabStartup::await_edges, &LabStartup::await_answers}) {
      if (Result<void> done = (this->*step)(); !done) return done;
    }
    return services_.write_world_json();
  }

 private:
  Result<void> write_common_files() {
    std::error_code ignored;
    std::filesystem::create_directory(folders_.site_content_dir(), ignored);
    unsigned char secret[32];
    fill_random(secret, sizeof secret);
    std::string key;
    for (const unsigned byte : secret) key.append(1, kDigits[byte >> 4]).append(1, kDigits[byte & 15U]);
    const std::pair<std::string, std::string> files[] = {
        {folders_.site_content_dir() + "/index.html",
         "<!DOCTYPE html>\n<title>Shop</title>\n<h1>The shop of meridian-lab</h1>\n"},
        {folders_.root_zone_file(), generate_root_zone(layout_)},
        {folders_.fleet_config_file(), generate_fleet_config(layout_)},
        {folders_.cluster_key_file(), key + "\n"}};
    for (const auto& [path, text] : files) {
      if (auto written = replace_file_atomically(path, text); !written) return written;
    }
    return {};
  }

  // Waits for the origins, because an edge that starts before its origin fails its first requests.
  Result<void> await_origins() {
    for (const LabService* origin : layout_.find_services(ServiceRole::kOrigin)) {
      const auto listens = [&] {
        return layout_.origin_role(*origin).app ||
               accepts_connections(services_.service_network(*origin), origin->ipv4(), kOriginBackendPort);
      };
      if (auto ready = services_.wait_until_ready(*origin, listens); !ready) return ready;
    }
    return {};
  }

  // Starts the services that have no dependencies.
  Result<void> start_independent_services() {
    for (const ServiceRole job :
         {ServiceRole::kEtcd, ServiceRole::kOrigin, ServiceRole::kRouter, ServiceRole::kResolver}) {
      if (auto started = services_.start_all_with_role(job); !started) return started;
    }
    return {};
  }

  Result<void> start_control_plane() {
    const auto etcd = layout_.find_services(ServiceRole::kEtcd);
    if (!etcd.empty()) {
      const LabService& first = *etcd.front();
      const auto has_leader = [&] {
        return read_response_status(send_http_get(services_.service_network(first), first.ipv4(), kEtcdPort,
                                                  first.ipv4(), "/health")) == 200;
      };
      if (auto ready = services_.wait_until_ready(first, has_leader); !ready) return ready;
    }
    // Start only the first control node, so that it becomes the first leader and creates the tokens.
    if (auto started = services_.start(control_); !started) return started;
    return services_.wait_until_ready(control_, [&] {
      return std::filesystem::exists(folders_.join_token_file(layout_, ServiceRole::kEdge)) &&
             std::filesystem::exists(folders_.join_token_file(layout_, ServiceRole::kNameServer));
    });
  }

  // Starts the other nodes of a cluster, and adds them to the login that `init` has written.
  Result<void> log_in() {
    if (layout_.world.control.size() == 1) return {};
    std::vector<std::string> words = {"login", "--token-file", folders_.admin_token_file(layout_), "--ca",
                                      folders_.cluster_ca_file(layout_)};
    for (const LabService* node : layout_.find_services(ServiceRole::kControl)) {
      words.insert(words.end(), {"--server", node->url("https", kControlPort)});
      if (node == &control_) continue;
      if (auto started = services_.start(*node); !started) return started;
    }
    return discard_output(services_.run_cli_commands(control_, {words}));
  }

  // Applies the configuration, and replaces its file with the version in force, which may have more keys.
  Result<void> apply_fleet() {
    const std::string file = folders_.fleet_config_file();
    auto output = services_.run_cli_commands(control_, {{"config", "apply", file, "--yes"}});
    if (output) output = services_.run_cli_commands(control_, {{"config", "show"}});
    if (!output) return Failure(output.error());
    return replace_file_atomically(file, output->front());
  }

  // Waits until every control node has the cluster CA, because an edge backs off if it contacts a node that
  // lacks it.
  Result<void> await_control_plane() {
    for (const LabService* node : layout_.find_services(ServiceRole::kControl)) {
      const auto is_ready = [&] {
        return std::filesystem::exists(folders_.service_dir(*node) + "/ca.pem") &&
               accepts_connections(services_.service_network(*node), node->ipv4(), kControlPort);
      };
      if (auto ready = services_.wait_until_ready(*node, is_ready); !ready) return ready;
    }
    return {};
  }

  // Applies the link delays. They were off until now, so that etcd elects its leader faster. Edges start
  // afterwards, so they measure realistic RTTs from the beginning.
  Result<void> apply_link_delays() {
    for (std::size_t a = 0; a < layout_.network_names.size(); ++a) {
      for (std::size_t b = 0; b < a; ++b)
        router_.set_link_shape({{a, b}, {b, a}}, link_shape_between(layout_.world, a, b));
    }
    return {};
  }

  Result<void> start_edges() { return services_.start_all_with_role(ServiceRole::kEdge); }

  // Starts BIRD with the configuration that `meridian bird` generates for operators.
  Result<void> start_birds() {
    for (const LabService* bird : layout_.find_services(ServiceRole::kBird)) {
      std::vector<std::string> words = {"bird"};
      for (const LabService* edge : layout_.find_services(ServiceRole::kEdge, bird->network_index))
        words.push_back(folders_.config_file(*edge));
      auto made = services_.run_cli_commands(control_, {words});
      if (!made) return Failure(made.error());
      std::string& text = made->front();
      constexpr std::string_view kToSystem = "log syslog all;";
      if (const std::size_t log = text.find(kToSystem); log != text.npos)
        text.replace(log, kToSystem.size(), "log stderr all;");
      std::error_code ignored;
      std::filesystem::create_directory(folders_.service_dir(*bird), ignored);
      if (auto written = replace_file_atomically(folders_.config_file(*bird), text); !written) return written;
      if (auto started = services_.start(*bird); !started) return started;
    }
    return {};
  }

  Result<void> start_name_servers() { return services_.start_all_with_role(ServiceRole::kNameServer); }

  Result<void> await_edges() {
    for (const LabService* edge : layout_.find_services(ServiceRole::kEdge)) {
      const auto is_ready = [&] {
        return read_response_status(request_from_edge(*edge, kEdgeAdminPort, "/readyz")) == 200;
      };
      if (auto ready = services_.wait_until_ready(*edge, is_ready); !ready) return ready;
    }
    // Warm all edges' caches in parallel, because the origin may be far away.
    std::vector<int> connections;
    for (const LabService* edge : layout_.find_services(ServiceRole::kEdge))
      connections.push_back(request_from_edge(*edge, kEdgePort, "/"));
    for (const int connection : connections) read_response_status(connection);
    return {};
  }
  int request_from_edge(const LabService& edge, unsigned port, const char* path) const {
    return send_http_get(services_.service_network(edge), edge.ipv4(), port, layout_.sites.front().host,
                         path);
  }
  // Checks that an edge serves. With a user's site or app only the connection is checked, because the site
  // may redirect or reject the request and the app may be slow or down.
  bool edge_serves(const LabNetwork& from, const std::string& ip) const {
    if (layout_.fleet.empty() && !layout_.origins.front().app)
      return read_response_status(send_http_get(from, ip, kEdgePort, std::string(kSiteHost), "/")) == 200;
    return accepts_connections(from, ip, kEdgePort);
  }

  Result<void> await_answers() {
    const std::string& host = layout_.sites.front().host;
    for (const LabService& service : layout_.services) {
      const auto answers = [&] {
        const LabNetwork& network = services_.service_network(service);
        const auto returns_ok = [&](unsigned port, const char* path) {
          return read_response_status(send_http_get(network, service.ipv4(), port, host, path)) == 200;
        };
        switch (service.service_role) {
          case ServiceRole::kEdge:
            return edge_serves(network, service.ipv4());
          case ServiceRole::kNameServer:
            return returns_ok(kNameServerAdminPort, "/readyz");
          case ServiceRole::kOrigin:
            return layout_.origin_role(service).app || returns_ok(kOriginPort, "/");
          case ServiceRole::kEtcd:
            return returns_ok(kEtcdPort, "/health");
          case ServiceRole::kControl:
            return accepts_connections(network, service.ipv4(), kControlPort);
          case ServiceRole::kRouter:
            return reaches_all_anycasts(network);
          case ServiceRole::kBird:
            return true;  // BIRD is verified by the routers' anycast check.
          case ServiceRole::kResolver:
          case ServiceRole::kErrors:
            break;
        }
        return accepts_connections(network, service.ipv4(), kDnsPort);
      };
      if (auto ready = services_.wait_until_ready(service, answers); !ready) return ready;
    }
    return {};
  }

  // Returns true if clients in this network reach every anycast address that the regions announce.
  bool reaches_all_anycasts(const LabNetwork& place) const {
    const std::vector<AnycastAddresses> all = all_anycast_addresses(layout_);
    return std::all_of(all.begin(), all.end(),
                       [&](const AnycastAddresses& each) { return edge_serves(place, each.v4); });
  }

  static Result<void> discard_output(const Result<std::vector<std::string>>& outputs) {
    return outputs ? Result<void>() : Result<void>(Failure(outputs.error()));
  }

  const LabLayout& layout_;
  const LabPaths& folders_;
  PacketRouter& router_;
  ServiceSupervisor& services_;
  const LabService& control_;  // the first node of the control plane
};

}  // namespace

Result<void> start_lab_services(const LabLayout& layout, const LabPaths& folders, PacketRouter& router,
                                ServiceSupervisor& services) {
  return LabStartup(layout, folders, router, services).run();
}

}  // namespace meridian::lab

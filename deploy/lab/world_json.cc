#include "deploy/lab/world_json.h"

#include "deploy/lab/bgp.h"
#include "deploy/lab/fault_kinds.h"
#include "deploy/lab/network.h"
#include "lib/wire/json.h"

namespace meridian::lab {
namespace {

using wire::JsonWriter;

class WorldWriter {
 public:
  WorldWriter(const LabLayout& layout, const std::function<pid_t(const LabService&)>& pid_of, std::string& to)
      : layout_(layout), pid_of_(pid_of), json_(to) {}

  JsonWriter& json() { return json_; }
  JsonWriter& text(std::string_view key, std::string_view value) { return json_.key(key).string(value); }

  // Writes a JSON array that describes all services with this role. Control nodes get a URL instead of
  // addresses.
  void services(std::string_view key, ServiceRole job, unsigned port, unsigned admin_port) {
    json_.key(key).begin_array();
    for (const LabService* service : layout_.find_services(job)) {
      json_.begin_object();
      text("name", service->name);
      text("region", layout_.network_names[service->network_index]);
      if (job == ServiceRole::kControl) {
        text("url", service->url("https", port));
      } else if (job == ServiceRole::kOrigin) {
        origin(*service);
      } else {
        end_points(*service, port, admin_port);
      }
      json_.key("pid").integer(pid_of_(*service));
      json_.end_object();
    }
    json_.end_array();
  }
  void end_points(const LabService& service, unsigned port, unsigned admin_port) {
    text("address", service.endpoint(port));
    text("address_v6", "[" + service.ipv6() + "]:" + std::to_string(port));
    if (admin_port != 0) text("admin", service.endpoint(admin_port));
  }
  void origin(const LabService& service) {
    const OriginRole& role = layout_.origin_role(service);
    end_points(service, kOriginPort, role.app ? 0 : kOriginAdminPort);
    json_.key("backup").boolean(role.is_backup).key("user").boolean(role.app.has_value());
  }
  template <class Text>
  void texts(std::string_view key, const std::vector<Text>& values) {
    json_.key(key).begin_array();
    for (const Text& value : values) json_.string(value);
    json_.end_array();
  }
  void sites() {
    json_.key("sites").begin_array();
    for (const Site& site : layout_.sites) {
      json_.begin_object();
      text("host", site.host);
      text("name", site.dns_name());
      text("site", site.name);
      text("shield", site.shield).end_object();
    }
    json_.end_array();
  }
  void edges(std::size_t place) {
    json_.key("edges").begin_array();
    for (const LabService* edge : layout_.find_services(ServiceRole::kEdge, place)) {
      json_.begin_object();
      text("name", edge->name);
      end_points(*edge, layout_.port(), kEdgeAdminPort);
      if (!layout_.find_services(ServiceRole::kBird, place).empty()) {
        text("anycast", edge_anycast_addresses(*edge).v4);
        text("anycast_v6", edge_anycast_addresses(*edge).v6);
      }
      json_.key("pid").integer(pid_of_(*edge));
      json_.end_object();
    }
    json_.end_array();
  }
  void place(std::size_t place, const config::WorldPlaceConfig& config) {
    text("country", config.country.iso_code());
    if (config.location) {
      json_.key("location").begin_array();
      json_.raw_json(std::to_string(config.location->latitude))
          .raw_json(std::to_string(config.location->longitude));
      json_.end_array();
    }
    json_.key("share").number(config.share);
    text("address", lab_ipv4_address(place, kClientHost));
    text("address_v6", lab_ipv6_address(place, kClientHost));
    json_.key("resolvers").begin_array();
    for (const LabService* resolver : layout_.find_services(ServiceRole::kResolver, place)) {
      json_.begin_object();
      text("kind", resolver->kind);
      text("address", resolver->ipv4());
      text("address_v6", resolver->ipv6());
      if (resolver->kind == "late") json_.key("min_ttl_s").integer(layout_.world.late_s);
      json_.end_object();
    }
    json_.end_array();
  }

 private:
  const LabLayout& layout_;
  const std::function<pid_t(const LabService&)>& pid_of_;
  JsonWriter json_;
};

// Formats services for the summary, such as "; edges eu-west-1 198.18.1.100, eu-west-2 198.18.1.101".
std::string listed(std::string_view what, const std::vector<const LabService*>& services) {
  if (services.empty()) return "";
  std::string text = "; " + std::string(what);
  for (std::size_t i = 0; i < services.size(); ++i) {
    text += i == 0 ? " " : ", ";
    text += (services[i]->kind.empty() ? services[i]->name : services[i]->kind) + " " + services[i]->ipv4();
  }
  return text;
}

}  // namespace

std::string format_world_json(const LabLayout& layout, const LabPaths& folders,
                              const std::function<std::string(std::size_t place)>& namespace_path_for,
                              const std::function<pid_t(const LabService&)>& pid_of) {
  std::string text;
  WorldWriter writer(layout, pid_of, text);
  writer.json().begin_object().key("format").number(1);
  writer.text("zone", kLabDnsZone);
  writer.text("login", folders.login_file());
  writer.text("fleet", folders.fleet_config_file());
  writer.text("scheme", layout.scheme()).key("port").number(layout.port());
  writer.text("ca", layout.world.https ? folders.site_ca_file() : "");
  writer.text("shield", layout.sites.front().shield);
  writer.texts("geo", layout.geo);
  writer.texts("notes", layout.notes);
  writer.sites();
  const auto network = [&](std::size_t place) {
    writer.text("name", layout.network_names[place]);
    writer.text("network", namespace_path_for(place));
  };
  const std::size_t regions = layout.world.regions.size();
  writer.json().key("faults").begin_object();
  for (std::size_t place = 0; place < regions; ++place)
    writer.texts(layout.network_names[place], injectable_fault_names(layout, place));
  writer.json().end_object().key("regions").begin_array();
  for (std::size_t place = 0; place < regions; ++place) {
    writer.json().begin_object();
    network(place);
    writer.json().key("ipv4").boolean(layout.families[place].v4 > 0);
    writer.json().key("ipv6").boolean(layout.families[place].v6 > 0);
    writer.texts("faults", injectable_fault_names(layout, place));
    writer.edges(place);
    writer.json().end_object();
  }
  writer.json().end_array();
  writer.services("control", ServiceRole::kControl, kControlPort, 0);
  writer.services("name_servers", ServiceRole::kNameServer, kDnsPort, kNameServerAdminPort);
  writer.services("origins", ServiceRole::kOrigin, kOriginPort, kOriginAdminPort);
  writer.json().key("places").begin_array();
  for (std::size_t place = regions; place < layout.network_names.size(); ++place) {
    writer.json().begin_object();
    network(place);
    writer.place(place, layout.world.places[place - regions]);
    writer.json().end_object();
  }
  writer.json().end_array().end_object();
  return text + "\n";
}

std::string format_layout_notes(const LabLayout& layout) {
  std::string text;
  for (const std::string& note : layout.notes) text.append("note: ").append(note).append("\n");
  return text;
}

std::string format_lab_summary(const LabLayout& layout) {
  std::string text;
  const std::size_t regions = layout.world.regions.size();
  for (std::size_t place = 0; place < layout.network_names.size(); ++place) {
    text += (place < regions ? "region " : "place ") + layout.network_names[place] + ": ";
    if (place >= regions) text += "clients " + lab_ipv4_address(place, kClientHost);
    std::string services = listed("edges", layout.find_services(ServiceRole::kEdge, place)) +
                           listed("control plane", layout.find_services(ServiceRole::kControl, place)) +
                           listed("name server", layout.find_services(ServiceRole::kNameServer, place)) +
                           listed("origin", layout.find_services(ServiceRole::kOrigin, place)) +
                           listed("resolvers", layout.find_services(ServiceRole::kResolver, place)) +
                           listed("BGP", layout.find_services(ServiceRole::kBird, place)) +
                           listed("BGP", layout.find_services(ServiceRole::kRouter, place));
    if (place < regions) services.erase(0, 2);
    text += services + "\n";
  }
  return text;
}

}  // namespace meridian::lab

#include "control-plane/init_options.h"

#include "lib/net/socket/local_address.h"
#include "lib/wire/json.h"

namespace meridian::control {
namespace {

// A JSON string is also a YAML scalar.
std::string quote_yaml_scalar(std::string_view value) {
  std::string text;
  wire::JsonWriter(text).string(value);
  return text;
}

}  // namespace

std::string node_url_for_host(const std::string& host, std::uint16_t port) {
  const bool is_ipv6 = host.find(':') != std::string::npos;
  return "https://" + (is_ipv6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

std::string make_initial_config_text(const SocketAddress& listen, const std::string& data_folder,
                                     std::vector<std::string> hosts, const std::string& node) {
  if (hosts.empty()) hosts.push_back((listen.is_unspecified() ? default_local_address() : listen).ip());
  std::string names;
  for (const std::string& host : hosts)
    names.append(names.empty() ? "" : ", ").append(quote_yaml_scalar(host));
  std::string text = "# Written by `meridian-control init`. See docs/reference/control.md.\n";
  text += "listen: " + quote_yaml_scalar(listen.to_string()) + "\n";
  text += "data: " + quote_yaml_scalar(data_folder) + "\n";
  if (!node.empty()) text += "node: " + quote_yaml_scalar(node) + "\n";
  if (listen.port() != 0)
    text += "nodes: [" + quote_yaml_scalar(node_url_for_host(hosts.front(), listen.port())) + "]\n";
  return text + "tls: { own: true, names: [" + names + "] }\ndefault_health: true\nstrict_access: true\n";
}

}  // namespace meridian::control

#include "config/check_parts.h"
#include "config/dns_tables.h"
#include "config/fleet_document.h"
#include "config/warnings.h"
#include "config/yaml_reader.h"
#include "lib/base/hash.h"

namespace meridian::config {
namespace {

void check_control(const DnsControlConfig& control, Diagnostics& problems) {
  for (std::size_t i = 0; i < control.servers.size(); ++i) {
    if (!parse(Url{}, control.servers[i]))
      problems.add_invalid_value(config_path_with_index("control.servers", i),
                                 quote_for_error_message(control.servers[i]), describe_value_syntax(Url{}));
  }
  if (control.servers.empty())
    problems.add_invalid_value("control.servers", "nothing", "the nodes of the control plane");
  check_folder_exists(control.data_folder, "control.data", problems);
  check_file_readable(control.token_file, "control.token", problems);
  if (!control.ca_file.empty()) check_file_readable(control.ca_file, "control.ca", problems);
}

void check_name_server(const DnsConfig& config, Diagnostics& problems) {
  DuplicateChecker addresses(problems);
  for (std::size_t i = 0; i < config.listen.size(); ++i) {
    const SocketAddress& address = config.listen[i].address;
    if (address.is_valid() && address.port() != 0)
      addresses.check_unique(address.to_string(), config_path_with_index("listen", i) + ".address",
                             "address");
  }
  if (config.fleet_file.empty() != config.control.has_value())
    problems.add_error("fleet", "either `fleet` or `control` must be set");
  if (!config.fleet_file.empty()) check_file_readable(config.fleet_file, "fleet", problems);
  if (!config.cookie_secret_file.empty())
    check_file_readable(config.cookie_secret_file, "cookie_secret", problems);
  if (config.control) check_control(*config.control, problems);
  if (config.observe) {
    check_observe_config(*config.observe, !config.cookie_secret_file.empty(), problems);
    if (!config.observe->data_folder.empty())
      check_folder_exists(config.observe->data_folder, "observe.data", problems);
  }
}

Result<FleetZoneConfig> make_fleet_zone_config(FleetConfig fleet, Warnings warnings, std::string_view text,
                                               const std::string& name) {
  if (!fleet.steering || fleet.steering->zone.empty()) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                name + ": steering.zone is missing: set it to the zone that meridian-dns is to serve");
  }
  DnsZoneLayout layout = build_zone_layout(fleet);
  return FleetZoneConfig{std::move(fleet), std::move(layout), std::move(warnings),
                         static_cast<std::uint32_t>(hash_bytes(text))};
}

}  // namespace

Result<DnsConfig> parse_dns_config(std::string_view text, const std::string& name) {
  return read_config<DnsConfig>(text, name, check_name_server, VariableMode::kExpand);
}

Result<DnsConfig> load_dns_config(const std::string& path) {
  return load_config_file(path, parse_dns_config);
}

Result<FleetZoneConfig> load_fleet_zone_config(const std::string& path) {
  Result<FleetDocument> document = load_fleet_document(path);
  if (!document) return Failure(document.error());
  return make_fleet_zone_config(std::move(document->config), std::move(document->warnings), document->text,
                                path);
}

Result<FleetZoneConfig> parse_fleet_zone_config(std::string_view text, const std::string& name) {
  Warnings warnings;
  Result<FleetConfig> fleet = parse_fleet_config(text, name, warnings);
  if (!fleet) return Failure(fleet.error());
  return make_fleet_zone_config(*std::move(fleet), std::move(warnings), text, name);
}

}  // namespace meridian::config

#include "lib/dns/https_record.h"

#include <map>
#include <string>
#include <string_view>

namespace meridian::dns {
namespace {

constexpr std::uint16_t kAlpnKey = 1, kNoDefaultAlpnKey = 2, kPortKey = 3;
using ServiceParameters = std::map<std::uint16_t, std::string>;

// The parameters follow the priority and the target.
std::size_t service_parameters_offset(const ResourceRecord& record) {
  return 2 + record_target(record).size();
}

ServiceParameters read_service_parameters(const ResourceRecord& record) {
  ServiceParameters parameters;
  for (std::size_t at = service_parameters_offset(record); at + 4 <= record.data.size();) {
    const std::size_t size = read_u16(&record.data[at + 2]);
    parameters[read_u16(&record.data[at])] = record.data.substr(at + 4, size);
    at += 4 + size;
  }
  return parameters;
}

std::string alpn_without_http3(std::string_view alpn) {
  std::string kept;
  while (!alpn.empty()) {
    const std::string_view entry = alpn.substr(0, 1U + static_cast<unsigned char>(alpn.front()));
    if (entry.substr(1) != "h3") kept += entry;
    alpn.remove_prefix(entry.size());
  }
  return kept;
}

}  // namespace

std::optional<std::uint16_t> http3_port(const ResourceRecord& record) {
  constexpr std::uint16_t kDefaultHttpsPort = 443;
  if (record.type != Type::kHttps) return std::nullopt;
  ServiceParameters parameters = read_service_parameters(record);
  const std::string& alpn = parameters[kAlpnKey];
  if (alpn_without_http3(alpn) == alpn) return std::nullopt;
  const std::string& port = parameters[kPortKey];
  return port.size() == 2 ? read_u16(port.data()) : kDefaultHttpsPort;
}

std::optional<ResourceRecord> without_http3(const ResourceRecord& record) {
  ServiceParameters parameters = read_service_parameters(record);
  std::string& alpn = parameters[kAlpnKey];
  alpn = alpn_without_http3(alpn);
  if (alpn.empty()) {
    if (parameters.contains(kNoDefaultAlpnKey)) return std::nullopt;
    parameters.erase(kAlpnKey);
  }
  ResourceRecord changed = record;
  changed.data.resize(service_parameters_offset(record));
  for (const auto& [key, value] : parameters) {
    append_u16(changed.data, key);
    append_u16(changed.data, value.size());
    changed.data += value;
  }
  return changed;
}

}  // namespace meridian::dns

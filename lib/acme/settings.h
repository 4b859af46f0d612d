#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// The `acme` configuration block as plain values, documented in config/params/acme*.def.
namespace meridian::acme {

using HostNameSet = std::set<std::string, std::less<>>;

struct CaSettings {
  std::string directory;
  std::string ca_file;
  std::string eab_id;
  std::string eab_key_file;
  std::string profile;
  std::string eab_key = {};  // if not empty, replaces the content of `eab_key_file`
  bool operator==(const CaSettings&) const = default;
};

struct OnDemandSettings {
  std::string permission_url;
  std::size_t budget = 0;
  std::size_t hosts = 0;
  std::int64_t remember_ms = 0;
};

struct AcmeSettings {
  std::string contact;
  std::vector<CaSettings> cas;  // CAs to order certificates from; never empty
  std::int64_t retry_ms = 0;
  std::int64_t timeout_ms = 0;
  std::optional<OnDemandSettings> on_demand;
  HostNameSet names;     // host names of the sites that get certificates
  HostNameSet excepted;  // hosts that never get a certificate, even on demand

  // Hosts whose HTTP-01 challenges are forwarded to the origin; may hold "*" and "*.example.test".
  HostNameSet forwarded_hosts;

  bool should_forward_challenge(std::string_view host) const {
    if (forwarded_hosts.contains(host) || forwarded_hosts.contains("*")) return true;
    for (std::size_t dot = host.find('.'); dot != std::string_view::npos; dot = host.find('.', dot + 1)) {
      if (forwarded_hosts.contains(std::string("*").append(host.substr(dot)))) return true;
    }
    return false;
  }
};

}  // namespace meridian::acme

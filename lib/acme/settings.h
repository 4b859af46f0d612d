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

  std::string permission_url_for(const std::string& host) const {
    return permission_url + (permission_url.find('?') == std::string::npos ? "?domain=" : "&domain=") + host;
  }
};

// The ways to publish the TXT records of DNS-01.
struct DnsSettings {
  std::string hook;                // path of the operator's program; may be empty
  std::vector<std::string> zones;  // zones of the fleet's name servers; `steering.zone` is first
  std::string nameserver;          // "ip:port" of the recursive resolver; empty for the system's
  std::int64_t timeout_ms = 0;
  bool can_publish() const { return !hook.empty() || !zones.empty(); }
};

struct AcmeSettings {
  std::string contact;
  std::vector<CaSettings> cas;  // CAs to order certificates from; never empty
  std::int64_t retry_ms = 0;
  std::int64_t timeout_ms = 0;
  std::size_t max_names = 1;  // limit on the hosts that share a certificate
  DnsSettings dns;
  std::optional<OnDemandSettings> on_demand;
  HostNameSet names;                   // host names of the sites that get certificates
  HostNameSet excepted;                // hosts that never get a certificate, even on demand
  HostNameSet unserved_private_names;  // hosts that get no certificate because all CAs are public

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

#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

// The block `acme` of a configuration as plain values; config/params/acme*.def explain them.
namespace meridian::acme {

using Names = std::set<std::string, std::less<>>;

struct CaSettings {
  std::string directory;
  std::string ca_file;
  std::string eab_id;
  std::string eab_key_file;
  std::string profile;
  bool operator==(const CaSettings&) const = default;
};

struct OnDemandSettings {
  std::string ask;
  std::size_t budget = 0;
  std::size_t hosts = 0;
  std::int64_t remember_ms = 0;
};

struct Settings {
  std::string contact;
  std::vector<CaSettings> authorities;  // at least one
  std::int64_t retry_ms = 0;
  std::int64_t timeout_ms = 0;
  std::optional<OnDemandSettings> on_demand;
  Names names;            // of the sites, if they get certificates
  Names excepted;         // get none, not even on demand
  Names forwarded_hosts;  // hosts whose HTTP-01 challenges go to the app; with "*" and "*.example.test"

  bool forwards_challenge(std::string_view host) const {
    if (forwarded_hosts.contains(host) || forwarded_hosts.contains("*")) return true;
    for (std::size_t dot = host.find('.'); dot != std::string_view::npos; dot = host.find('.', dot + 1)) {
      if (forwarded_hosts.contains(std::string("*").append(host.substr(dot)))) return true;
    }
    return false;
  }
};

}  // namespace meridian::acme

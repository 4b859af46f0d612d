#include "config/fleet/certificate_coverage.h"

#include <set>

#include "lib/net/tls/certificate_index.h"

namespace meridian::config {
namespace {

std::set<std::string> certified_names(const FleetConfig& fleet, const SecretLookup& find_value) {
  std::set<std::string> names;
  for (const CertificateFilesConfig& files : fleet.certificates) {
    const std::optional<std::string> pem = find_value(std::string(secret_of_placeholder(files.certificate)));
    if (const auto summary = summarize_certificates(pem.value_or(""))) names.insert_range(summary->names);
  }
  return names;
}

}  // namespace

std::vector<std::string> find_hosts_that_lose_certificate(const FleetConfig& fleet,
                                                          const SecretLookup& before,
                                                          const SecretLookup& after) {
  if (fleet.acme) return {};
  const std::set<std::string> old_names = certified_names(fleet, before);
  const std::set<std::string> new_names = certified_names(fleet, after);
  std::vector<std::string> lost;
  for (const SiteConfig& site : fleet.sites) {
    for (const HostPattern& pattern : site.hosts) {
      const std::string host = (pattern.kind == HostPattern::Kind::kWildcard ? "*." : "") + pattern.name;
      const auto is_covered_by = [&](const std::set<std::string>& names) {
        return names.contains(host) || names.contains(wildcard_name_for_host(host));
      };
      if (is_covered_by(old_names) && !is_covered_by(new_names)) lost.push_back(host);
    }
  }
  return lost;
}

}  // namespace meridian::config

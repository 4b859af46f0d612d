#include "edge/certificates/crl_expiry_monitor.h"

#include <set>

#include "config/certificate_expiry.h"
#include "lib/net/revocation_lists.h"

namespace meridian::edge {

CrlExpiryMonitor::CrlExpiryMonitor(const config::EdgeConfig& config) {
  std::set<std::string> files;
  for (const config::SiteConfig& site : config.sites) {
    if (!site.client_certificate.crl_file.empty()) files.insert(site.client_certificate.crl_file);
  }
  for (const std::string& file : files) {
    if (const std::optional<ValidityPeriod> validity = earliest_expiring_crl(file))
      by_file_[file] = *validity;
  }
}

std::vector<std::string> CrlExpiryMonitor::warnings(std::int64_t now_ms) const {
  std::vector<std::string> found;
  for (const auto& [file, validity] : by_file_) {
    const std::string trouble = config::certificate_validity_warning(validity, now_ms);
    if (trouble.empty()) continue;
    std::string& warning = found.emplace_back("a revocation list in ");
    warning.append(file).append(" ").append(trouble);
    warning.append("; without a valid list the edge refuses that authority's clients, so renew it");
  }
  return found;
}

void CrlExpiryMonitor::report_metrics(stats::MetricSink& to, std::int64_t now_ms) const {
  for (const auto& [file, validity] : by_file_) {
    if (config::certificate_validity_warning(validity, now_ms).empty()) continue;
    to.report_value(stats::SourcedMetric::kCertificateLeft,
                    static_cast<double>(validity.not_after_ms - now_ms) / 1000, {file});
  }
}

}  // namespace meridian::edge

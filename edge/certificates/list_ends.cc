#include "edge/certificates/list_ends.h"

#include <set>

#include "config/certificate_end.h"
#include "lib/net/revocation_lists.h"

namespace meridian::edge {

ListEnds::ListEnds(const config::EdgeConfig& config) {
  std::set<std::string> files;
  for (const config::SiteConfig& site : config.sites) {
    if (!site.client_certificate.crl_file.empty()) files.insert(site.client_certificate.crl_file);
  }
  for (const std::string& file : files) {
    if (const std::optional<Validity> validity = first_list_to_end(file)) by_file_[file] = *validity;
  }
}

std::vector<std::string> ListEnds::warnings(std::int64_t now_ms) const {
  std::vector<std::string> found;
  for (const auto& [file, validity] : by_file_) {
    const std::string trouble = config::trouble_of(validity, now_ms);
    if (trouble.empty()) continue;
    std::string& warning = found.emplace_back("a revocation list in ");
    warning.append(file).append(" ").append(trouble);
    warning.append(
        "; without a valid list the edge refuses that authority's clients, so renew it and reload");
  }
  return found;
}

void ListEnds::report(stats::Scrape& to, std::int64_t now_ms) const {
  for (const auto& [file, validity] : by_file_) {
    if (config::trouble_of(validity, now_ms).empty()) continue;
    to.set(stats::Sourced::kCertificateLeft, static_cast<double>(validity.not_after_ms - now_ms) / 1000,
           {file});
  }
}

}  // namespace meridian::edge

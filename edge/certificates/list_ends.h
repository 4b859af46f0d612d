#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "lib/net/certificates.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// When the revocation lists for client certificates end, as their files were when a configuration came into
// force. A list that is out of date locks out all clients of its authority.
class CrlExpiry {
 public:
  CrlExpiry() = default;
  explicit CrlExpiry(const config::EdgeConfig& config);

  // Both report only lists that expire soon (config::trouble_of()): many live for fewer days than the alerts
  // about certificates allow.
  std::vector<std::string> warnings(std::int64_t now_ms) const;
  void report_metrics(stats::MetricSink& to, std::int64_t now_ms) const;

 private:
  std::map<std::string, ValidityPeriod> by_file_;
};

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "control-plane/cli/dns/export_plan.h"
#include "lib/base/result.h"

// Settings for exporting a plan as Route 53 record sets and health checks. Each DNS name becomes a tree:
// geolocation aliases lead to chains of failover aliases, whose leaves are weighted records with health
// checks.
namespace meridian::cli::dns_export {

struct Route53Settings {
  std::map<std::string, std::string> alias_zones;  // the hosted zone ID of each load balancer, by host name

  // Text hashed into each health check's CallerReference; changing it creates new health checks.
  std::string reference;
};

struct Route53RecordSet {
  std::string name;
  std::string type;
  std::string identifier;  // Route 53's SetIdentifier; empty for a simple record
  std::string json;        // the ResourceRecordSet as JSON

  // Number of values in this record set, which counts toward a change batch's limit. An alias counts as one
  // value.
  std::size_t values = 1;
  std::size_t characters = 0;
};

struct Route53Records {
  // CreateHealthCheck requests by key. Records refer to a health check as "@KEY@".
  std::map<std::string, std::string> health_checks;
  // The failover and weighted records that the geolocation aliases point to. Each record comes before any
  // alias to it.
  std::vector<Route53RecordSet> inner;
  std::map<std::string, std::vector<Route53RecordSet>> locations;  // geolocation records, keyed by DNS name

  // For each site, the subdomain of `_meridian` under which its failover and weighted records are created.
  std::vector<std::string> subtrees;
};
// The placeholder for the ID of the hosted zone.
inline constexpr std::string_view kZonePlaceholder = "@HOSTED_ZONE_ID@";

// Builds the Route 53 record sets and health checks for `plan`, and may add warnings to it.
[[nodiscard]] Result<Route53Records> build_route53_records(DnsExportPlan& plan,
                                                           const Route53Settings& settings);

}  // namespace meridian::cli::dns_export

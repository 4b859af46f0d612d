#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/dns/route53_records.h"
#include "lib/base/result.h"

// Generates the files that apply an export with the AWS CLI: health checks, change batches and a script.
namespace meridian::cli::dns_export {

// A DNS record set that already exists in the Route 53 hosted zone.
struct ExistingDnsRecord {
  Route53RecordSet set;
  std::string health_check;  // ID of the record's health check; may be empty
};
// Parses the output of `aws route53 list-resource-record-sets`, which must be complete and of this zone.
[[nodiscard]] Result<std::vector<ExistingDnsRecord>> parse_existing_dns_records(std::string_view text,
                                                                                const std::string& zone);

// Returns the file contents, keyed by relative path. The files include Route 53 change batches, which run in
// three steps:
// 1. Create the failover and weighted records under `_meridian`.
// 2. Switch each geo-steered name to them, in one transaction per name.
// 3. Delete the `_meridian` records of earlier exports.
//
// `current` lists the zone's existing records. Only its A, AAAA and CNAME records are ever deleted, and only
// at steered names or under `records.subtrees`.
std::map<std::string, std::string> generate_route53_files(const Route53Records& records,
                                                          const std::vector<ExistingDnsRecord>& current);

}  // namespace meridian::cli::dns_export

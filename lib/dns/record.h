#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/dns/name.h"
#include "lib/dns/wire.h"

namespace meridian::dns {

struct ResourceRecord {
  DomainName owner;
  Type type = Type::kA;
  std::uint32_t ttl_s = 0;
  std::string data;  // RDATA in wire format, with uncompressed names
};

// Parses a record's data from zone file syntax:
//
//   A, AAAA     192.0.2.1
//   CAA         0 issue "ca.example.test"
//   CNAME, NS   www.example.test.
//   HTTPS       1 . alpn=h2,http/1.1 port=8443     also no-default-alpn and ech
//   MX          10 mail                            preference, host
//   SRV         0 5 5060 sip                       priority, weight, port, host
//   TXT         any text, without quotes around it
//
// HTTPS address hints are rejected, because clients would keep using them after the A records change. Names
// without a trailing dot are relative to `origin`.
[[nodiscard]] Result<std::string> parse_record_data(Type type, std::string_view text,
                                                    const DomainName& origin = DomainName());

// Returns the name that a CNAME, HTTPS, MX, NS or SRV record points to, as `text` spells it. Returns "" for
// other types.
std::string_view record_target_text(Type type, std::string_view text);
// Returns the record's target name in wire format, or "" if its type has no target.
std::string_view record_target(const ResourceRecord& record);

// Builds the data of an SOA record. `serial` is the zone version, and resolvers cache negative answers for
// `negative_ttl_s`.
std::string build_soa_data(const DomainName& first_server, const DomainName& contact, std::uint32_t serial,
                           std::uint32_t negative_ttl_s);

}  // namespace meridian::dns

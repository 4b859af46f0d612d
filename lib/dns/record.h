#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/dns/name.h"
#include "lib/dns/wire.h"

namespace meridian::dns {

struct Record {
  Name owner;
  Type type = Type::kA;
  std::uint32_t ttl_s = 0;
  std::string data;  // as messages have it, names without compression
};

// The data of a record, from text as zone files have it:
//
//   A, AAAA     192.0.2.1
//   CAA         0 issue "ca.example.test"
//   CNAME, NS   www.example.test.
//   HTTPS       1 . alpn=h2,http/1.1 port=8443     also no-default-alpn and ech
//   MX          10 mail                            preference, host
//   SRV         0 5 5060 sip                       priority, weight, port, host
//   TXT         any text, without quotes around it
//
// HTTPS takes no addresses: clients would keep to them when the answer to A has changed. Names without
// a final dot are relative to `origin`.
[[nodiscard]] Result<std::string> parse_record_data(Type type, std::string_view text,
                                                    const Name& origin = Name());

// Returns the name that a CNAME, HTTPS, MX, NS or SRV record points to, as `text` spells it. Returns "" for
// other types.
std::string_view target_text(Type type, std::string_view text);
// The same in wire format, from the data of a record.
std::string_view record_target(const Record& record);

// `serial` identifies a version of the zone. Clients keep a negative answer for `negative_ttl_s`.
std::string build_soa_data(const Name& first_server, const Name& contact, std::uint32_t serial,
                           std::uint32_t negative_ttl_s);

}  // namespace meridian::dns

#pragma once

#include <cstdint>
#include <optional>

#include "lib/dns/record.h"

// HTTP/3 in HTTPS records (RFC 9460). The data of each record must come from parse_record_data().
namespace meridian::dns {

// Returns the UDP port at which the record offers HTTP/3, or nullopt if it is no HTTPS record with `h3`.
std::optional<std::uint16_t> http3_port(const ResourceRecord& record);

// Returns the HTTPS record without `h3`, or nullopt if it offers no other protocol.
std::optional<ResourceRecord> without_http3(const ResourceRecord& record);

}  // namespace meridian::dns

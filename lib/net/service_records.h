#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/random.h"

namespace meridian {

// One server of a service, as an SRV record names it (RFC 2782).
struct ServiceRecord {
  std::string host;
  std::uint16_t port = 0;
  std::uint16_t priority = 0;  // the lowest is asked first
  std::uint16_t weight = 0;    // the server's share among servers of one priority
  bool operator==(const ServiceRecord&) const = default;
};

// Whether the name is that of a service: "_http._tcp.example.test".
bool is_service_name(std::string_view name);

// Puts the records into the order in which a client tries them: by priority, and by chance and weight among
// equals (RFC 2782, "Usage rules").
void order_srv_records(std::vector<ServiceRecord>& records, Random& random);

// The least TTL of the answers in a DNS message, in seconds; 0 if the message is malformed.
std::uint32_t min_answer_ttl_s(const unsigned char* packet, std::size_t size);

}  // namespace meridian

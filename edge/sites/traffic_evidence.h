#pragma once

#include "edge/sites/cacheability_history.h"
#include "edge/sites/host_request_counter.h"

namespace meridian::edge {

// The observations of all workers from which edge/problems detects problems of sites. Thread-safe.
struct TrafficEvidence {
  CacheabilityHistory cacheability;
  HostRequestCounter unknown_hosts;      // requests and TLS handshakes for hosts that no site serves
  HostRequestCounter uncertified_hosts;  // TLS handshakes for hosts that have no valid certificate
};

}  // namespace meridian::edge

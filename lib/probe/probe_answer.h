#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/endpoints/server.h"
#include "lib/probe/host_filter.h"
#include "lib/probe/observed_host.h"
#include "lib/wire/edge_condition.h"

// Both ends of a health probe. The body of an answer is the line "this edge serves", the line of the edge's
// view (edge_views.h) if it has one, and what the target asks for. An older edge sends only the first line.
namespace meridian::probe {

// No IP packet on an Internet path holds this much, so a message of this size needs a packet of full size.
inline constexpr std::size_t kFullPacketBytes = 1500;
inline constexpr std::string_view kSmallProbeTarget = "/packet";  // asks for kFullPacketBytes or more
inline constexpr std::string_view kLargeProbeTarget = "/hosts";   // asks for the edge's HostFilter
// A comparison of certificates may come from the edge's own region, so it says nothing about the way in.
inline constexpr std::string_view kCertificateProbeTarget = "/certificate";
// Ends the User-Agent of an edge that serves its usual clients. An edge that can open no connection learns
// only in this way that the fault is its own.
inline constexpr std::string_view kServingObserverMark = " (serving)";

inline bool is_health_probe(const http::RequestHead& request) {
  return request.authority == kHealthProbeHost &&
         (request.method == http::Method::kGet || request.method == http::Method::kHead);
}

inline bool is_probe_from_other_region(std::string_view target, std::string_view agent) {
  return agent.starts_with("meridian-edge") && target != kCertificateProbeTarget;
}

// `hosts` is nullptr while the edge has no configuration. The status is then 503.
std::string probe_answer_body(std::string_view target, const HostFilter* hosts, std::string_view view);
// Sends that body. `fields` are further header lines.
void answer_health_probe(http::Exchange& exchange, const wire::EdgeHealthHeader& condition,
                         const HostFilter* hosts, std::string_view view = {}, std::string fields = {});

struct ProbeAnswer {
  // Why no configured edge is at the address. Empty if one is, and for a server error, which an edge's load
  // balancer may have sent.
  std::string absence = {};
  std::optional<HostFilter> hosts = {};
  std::string_view view = {};  // points into the body
};
ProbeAnswer parse_probe_answer(int status, std::string_view body);

}  // namespace meridian::probe

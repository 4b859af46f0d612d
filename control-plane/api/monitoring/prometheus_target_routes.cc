#include "control-plane/api/monitoring/prometheus_target_routes.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>

#include "control-plane/api/routes.h"
#include "control-plane/api/server/problem.h"
#include "lib/http/url/authority.h"
#include "lib/http/url/url_parts.h"
#include "lib/net/address.h"

namespace meridian::control {
namespace {

bool is_loopback(const SocketAddress& address) {
  static const Cidr v4 = *Cidr::parse("127.0.0.0/8");
  static const Cidr v6 = *Cidr::parse("::1");
  return v4.contains(address) || v6.contains(address);
}

// Converts an edge label into a Prometheus label name. The prefix keeps it from overriding a metric's own
// label. Invalid characters are replaced, because one invalid name makes Prometheus drop the whole list.
std::string label_name(std::string_view name) {
  std::string made = "label_";
  for (const char c : name) {
    const bool is_allowed = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    made += is_allowed ? c : '_';
  }
  return made;
}

void write_target(const EdgeRecord& edge, const MetricsTarget& target, wire::JsonWriter& to) {
  to.begin_object().key("targets").begin_array().string(target.address).end_array();
  std::map<std::string, std::string_view> labels = {
      {"__scheme__", target.scheme}, {"edge", edge.name}, {"region", edge.region}};
  for (const auto& [name, value] : edge.labels) labels.emplace(label_name(name), value);
  to.key("labels").begin_object();
  for (const auto& [name, value] : labels) to.key(name).string(value);
  to.end_object().end_object();
}

// Returns an error response if no edge is in `region`. Returns nullopt otherwise, or if the fleet has no
// edges yet.
std::optional<ApiResponse> check_region_exists(const std::string& region, const Membership::Edges& edges) {
  std::set<std::string_view> regions;
  for (const auto& [name, edge] : edges) regions.insert(edge.region);
  if (regions.empty() || regions.contains(region)) return std::nullopt;
  std::string known;
  for (const std::string_view each : regions) known.append(known.empty() ? "" : ", ").append(each);
  return problem_response(
      400, "no-such-region",
      "No edge belongs to the region \"" + region + "\". There are edges in: " + known + ".");
}

}  // namespace

std::optional<MetricsTarget> reachable_metrics_target(const std::string& metrics,
                                                      const std::string& reports_from) {
  const http::UrlParts parts = http::split_url(metrics);
  if (!parts.rest.empty()) return std::nullopt;
  MetricsTarget target{std::string(parts.scheme), std::string(parts.authority)};
  std::string_view host, port;
  const bool is_address = http::split_authority(target.address, host, port) && !host.empty() && !port.empty();
  if (!is_address || (target.scheme != "http" && target.scheme != "https")) return std::nullopt;
  const Result<SocketAddress> listens = SocketAddress::parse(target.address);
  if (!listens) return target;
  const Result<SocketAddress> from = SocketAddress::from_ip(reports_from, listens->port());
  if (listens->is_unspecified()) {
    if (!from) return std::nullopt;
    target.address = from->to_string();
  } else if (is_loopback(*listens) && (!from || !is_loopback(*from))) {
    return std::nullopt;
  }
  return target;
}

void PrometheusTargetRoutes::handle(RouteId, const ApiRequest& request) {
  const QueryParam region = parse_query_param(request.query, "region");
  if (region.is_malformed)
    return request.respond(
        problem_response(400, "query", "The query may have one region: /v1/targets?region=NAME."));
  const Membership::Edges& edges = log_.state()->membership().edges();
  if (region.value) {
    if (const auto refusal = check_region_exists(*region.value, edges)) return request.respond(*refusal);
  }
  const bool is_complete = loop_.now_ms() >= complete_ms_;
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_array();
  for (const auto& [name, edge] : edges) {
    if (!edge.has_joined() || (region.value && edge.region != *region.value)) continue;
    const EdgeReports::EdgeStatus* const known = reports_.find(name);
    // Fail rather than send a partial list: Prometheus keeps its last list on errors, but drops targets
    // missing from a response.
    if (known == nullptr && !is_complete)
      return request.respond(
          not_ready_response("starting",
                             "This node has just started, and not every edge has reported to it yet. "
                             "Ask again in a few seconds."));
    const auto target =
        known == nullptr ? std::nullopt : reachable_metrics_target(known->report.metrics, known->from);
    if (target) write_target(edge, *target, writer);
  }
  writer.end_array();
  answer.body += '\n';
  request.respond(answer);
}

}  // namespace meridian::control

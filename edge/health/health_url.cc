#include "edge/health/health_url.h"

#include <memory>
#include <string>

#include "edge/health/fleet_health_tracker.h"
#include "edge/health/health_status.h"

namespace meridian::edge {
namespace {

// Returns true if the query has scope=edge. Health checkers may add other parameters.
bool has_edge_scope_parameter(std::string_view query) {
  return ("&" + std::string(query) + "&").find("&scope=edge&") != std::string::npos;
}

void send_health_answer(http::Exchange& exchange, int status, std::string_view reason) {
  const std::string body = std::string(reason) + "\n";
  const std::string_view blocks[] = {"Content-Type: text/plain\r\nCache-Control: no-store\r\n"};
  http::OutgoingResponseHead start;
  start.status = status;
  start.blocks = blocks;
  start.has_length = true;
  start.length = body.size();
  exchange.send_head(start);
  if (exchange.request().method != http::Method::kHead) exchange.send_body(SharedBytes::copy_of(body));
  exchange.finish();
}

}  // namespace

void respond_to_health_url(http::Exchange& exchange, const HealthEndpointInputs& sources) {
  const http::RequestHead& request = exchange.request();
  const std::string_view rest = request.path.substr(wire::kHealthPath.size());
  const std::size_t mark = rest.find('?');
  const std::string_view below = rest.substr(0, mark);
  HealthStatusQuery query{
      .is_edge_only = mark != std::string_view::npos && has_edge_scope_parameter(rest.substr(mark + 1)),
      .checked_addresses = {std::string(host_of_url(request.authority)), exchange.local_address().ip()},
      .is_stopping = sources.is_stopping};
  if (below.size() > 1 && !sources.config.sites.empty()) {
    query.site = sources.find_site(below.substr(1));
    if (query.site == nullptr) return send_health_answer(exchange, 404, "no site has this host");
  }
  const auto fleet = sources.fleet != nullptr ? sources.fleet->state() : std::make_shared<const FleetState>();
  const HealthStatus status = health_status(sources.config, *fleet, query);
  send_health_answer(exchange, is_healthy(status) ? 200 : 503, health_status_text(status));
}

}  // namespace meridian::edge

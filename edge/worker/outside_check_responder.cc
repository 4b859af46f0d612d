#include "edge/worker/outside_check_responder.h"

#include "config/derived/outside_check_plan.h"
#include "config/derived/probed_sites.h"
#include "lib/http/url/target_uri.h"
#include "lib/wire/outside_check.h"

namespace meridian::edge {
namespace {

void send_check_answer(http::Exchange& exchange, std::string_view answer) {
  std::string fields = "Cache-Control: no-store\r\n";
  http::append_field(fields, wire::kCheckField, answer);
  const std::string_view blocks[] = {fields};
  http::OutgoingResponseHead start;
  start.blocks = blocks;
  start.has_length = true;
  // Otherwise the end of the connection adds these bytes to those of clients.
  exchange.collect_received_byte_count();
  exchange.send_head(start);
  exchange.finish();
}

}  // namespace

void OutsideCheckResponder::respond(http::Exchange& exchange, const SiteTable& sites, bool is_stopping) {
  if (is_stopping || sites.size() == 0) return send_check_answer(exchange, wire::kCheckNotReady);
  std::string host;
  http::extract_host(exchange.request().authority, host);
  const std::size_t index = sites.find(host);
  if (index >= SiteTable::kRegionHost) return send_check_answer(exchange, wire::kCheckUnknownHost);
  const config::SiteConfig& site = sites.at(index).config;
  const std::shared_ptr<const config::OutsideCheckPlan>& plan = sites.config().outside_check_plan;
  if (exchange.request().path != wire::kCheckTargetWithPath || plan == nullptr ||
      !site.outside_check.enabled || site.outside_check.path.empty())
    return send_check_answer(exchange, wire::kCheckServed);
  // Entries of removed sites would otherwise accumulate.
  if (paths_.size() > 4 * sites.size())
    std::erase_if(paths_, [](const auto& each) { return each.second.running == nullptr; });
  respond_with_path_status(exchange, site, plan->settings);
}

void OutsideCheckResponder::respond_with_path_status(http::Exchange& exchange, const config::SiteConfig& site,
                                                     const config::OutsideChecksConfig& settings) {
  PathState& state = paths_[{site.name, exchange.is_client_secure()}];
  const std::int64_t now_ms = exchange.loop().now_ms();
  if (state.running == nullptr && now_ms < state.expires_ms) return send_check_answer(exchange, state.answer);
  exchange.set_handler(&state.waiting.emplace_back(exchange, state.waiting));
  if (state.running != nullptr) return;
  state.expires_ms = now_ms + settings.interval_ms / 4;
  // The answer must arrive before the checking edge gives up, or a slow origin would look like a dead region.
  state.running = std::make_unique<CheckedPathRequest>(
      pool_, exchange, site, settings.timeout_ms * 3 / 4,
      [this, &state, host_hash = config::site_host_hash(site.hosts.front())](const std::string& answer) {
        if (answer != wire::kCheckServed) on_path_failed_(host_hash);
        finish_path_request(state, answer);
      });
}

void OutsideCheckResponder::finish_path_request(PathState& state, const std::string& answer) {
  state.answer = answer;
  state.running.reset();
  while (!state.waiting.empty()) {
    http::Exchange& exchange = state.waiting.front().exchange();
    exchange.set_handler(nullptr);
    state.waiting.pop_front();
    send_check_answer(exchange, state.answer);
  }
}

}  // namespace meridian::edge

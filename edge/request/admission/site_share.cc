#include "edge/request/admission/site_share.h"

#include <utility>

namespace meridian::edge {

bool SiteShare::should_shed(double overall) {
  constexpr std::uint64_t kSteps = 1'000'000;
  if (overall <= 0 || !request_state_.site->config.shed) return false;
  const double fraction = context_.sites().loads().shed_fraction(
      site_load(), overall, context_.shed_level().cause, context_.loop().now_ms());
  return static_cast<double>(context_.random() % kSteps) < fraction * kSteps;
}

bool SiteShare::should_shed_request() {
  site_load().add(limits::SiteLoad::kHitCost, context_.loop().now_ms());
  if (!should_shed(context_.shed_level().hits)) return false;
  // The request may have been a miss, and shedding must not make its site look lighter.
  site_load().add(limits::SiteLoad::kMissCost, context_.loop().now_ms());
  return true;
}

bool SiteShare::should_shed_fetch() {
  constexpr unsigned kMaxFetchesWithoutMemory = 16;
  const limits::ShedLevel& level = context_.shed_level();
  if (should_shed(level.misses)) return true;
  if (level.cause != limits::ShedReason::kMemory || level.hits == 0 || !request_state_.site->config.shed)
    return false;
  // The process is about to be killed, so even light sites get only a few fetches.
  if (context_.fetches_without_memory() >= kMaxFetchesWithoutMemory) return true;
  if (is_forwarded_ && !std::exchange(fetches_without_memory_, true)) ++context_.fetches_without_memory();
  return false;
}

bool SiteShare::begin_forwarding() {
  if (is_forwarded_) return true;
  limits::SiteLoad& load = site_load();
  load.add(limits::SiteLoad::kMissCost, context_.loop().now_ms());
  if (request_state_.esi_fragment != nullptr) return true;
  is_forwarded_ = true;
  ++load.connections().requests;
  ++context_.connection_share().total().requests;
  return !request_state_.shares_worker() ||
         context_.connection_share().admits(load.connections(), request_state_.edge_config());
}

void SiteShare::count_origin_socket() {
  if (request_state_.view->table->size() == 1 || !is_forwarded_ || has_origin_socket_) return;
  const upstream::UpstreamGroupOptions& origins = request_state_.site->origin_options;
  std::uint64_t& sockets = site_load().connections().origin_sockets;
  // Further fetches wait in the origin's queue or share an HTTP/2 connection.
  std::uint64_t most = origins.http2 ? 0 : origins.connections * origins.targets.size();
  if (request_state_.view->peers && !request_state_.bypasses_cache())
    most += request_state_.view->peers->peer_table().config().connections;
  if (sockets >= context_.worker_share(most)) return;
  has_origin_socket_ = true;
  ++sockets;
  ++context_.connection_share().total().origin_sockets;
}

void SiteShare::close_connection_if_short() {
  if (request_state_.site == nullptr || !request_state_.shares_worker() ||
      !context_.connection_share().is_short(request_state_.edge_config()))
    return;
  // A flood holds connections until its requests are read, although none of them stays open.
  site_load().add(limits::SiteLoad::kOpenRequestCost / 4, context_.loop().now_ms());
  request_state_.exchange->close_without_linger();
}

void SiteShare::end_forwarding() {
  for (limits::ConnectionShare::Usage* usage :
       {&site_load().connections(), &context_.connection_share().total()}) {
    --usage->requests;
    if (has_origin_socket_) --usage->origin_sockets;
  }
  if (fetches_without_memory_) --context_.fetches_without_memory();
  is_forwarded_ = has_origin_socket_ = fetches_without_memory_ = false;
}

}  // namespace meridian::edge

#include "edge/origins/origin_prober.h"

#include "config/derived/resolver_options.h"

namespace meridian::edge {

void OriginProber::configure(const config::EdgeConfig& config) {
  health_registry_->set_edge_count(config.edges);
  if (thread_.joinable()) return loop_->post([this] { prober_->sync_checks(); });
  if (health_registry_->servers_in_use().empty()) return;
  if (const auto started = start(config.resolver); !started)
    logger_.error("cannot probe origins: " + started.error().context);
}

Result<void> OriginProber::start(const config::ResolverConfig& config) {
  auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  loop_ = *std::move(loop);
  Resolver::Options options = config::to_resolver_options(config);
  options.on_lookup = [this](const Resolver::LookupOutcome& lookup) { lookups_.record_lookup(lookup); };
  options.known_addresses = &known_;
  resolver_ = Resolver::create(*loop_, options);
  prober_ = std::make_unique<upstream::HealthProber>(*loop_, *resolver_, *health_registry_, logger_);
  thread_.start("origin-probes", *loop_);
  return {};
}

void OriginProber::stop() {
  thread_.stop();
  prober_.reset();
}

}  // namespace meridian::edge

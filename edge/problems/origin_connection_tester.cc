#include "edge/problems/origin_connection_tester.h"

namespace meridian::edge {

OriginConnectionTester::OriginConnectionTester(EventLoop& loop, Resolver::Options resolver,
                                               DnsFailureTracker& lookups)
    : loop_(loop), resolver_options_(std::move(resolver)) {
  resolver_options_.on_lookup = [&lookups](const Resolver::LookupOutcome& lookup) {
    if (lookup.end == Resolver::LookupOutcome::Status::kFound) lookups.record_lookup(lookup);
  };
}

bool OriginConnectionTester::start(const std::shared_ptr<upstream::SharedUpstreamGroup>& group,
                                   std::size_t index) {
  upstream::SharedTargetState& target = group->target(index);
  if (running_.size() >= kMaxRunning || running_.contains(&target)) return false;
  if (!resolver_) resolver_ = Resolver::create(loop_, resolver_options_);
  running_[&target] = {
      group, std::make_unique<upstream::Connector>(
                 loop_, *resolver_, target, group->tls_context(), group->options(),
                 [this, &target](const Result<std::unique_ptr<Stream>>& stream) { finish(target, stream); })};
  return true;
}

// The Connector has already recorded a success. A failed lookup proves nothing, because the workers'
// resolvers may still have old addresses that this one lacks.
void OriginConnectionTester::finish(upstream::SharedTargetState& target,
                                    const Result<std::unique_ptr<Stream>>& stream) {
  const auto ended = running_.extract(&target);
  if (!stream && ended.mapped().connector->has_tried_address())
    target.evidence().record_connect_failure(stream.error(), loop_.now_ms());
}

}  // namespace meridian::edge

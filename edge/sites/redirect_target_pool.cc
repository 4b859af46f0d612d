#include "edge/sites/redirect_target_pool.h"

namespace meridian::edge {

std::shared_ptr<upstream::UpstreamGroup> RedirectTargetPool::connections_to(const Site& site,
                                                                            const std::string& server) {
  Key key{site.origins, server};
  if (const auto known = groups_.find(key); known != groups_.end()) return known->second;
  upstream::UpstreamGroupOptions options = site.origin_options;
  upstream::UpstreamTargetOptions target;
  target.url = server;
  target.limits = options.targets.front().limits;
  options.targets.assign(1, target);
  options.health_check.reset();
  options.http2 = false;
  options.tls = {};
  options.tls_server_name.clear();
  if (!tls_ && server.starts_with("https:")) {
    auto context = TlsClientContext::create(options.tls);
    if (!context) return nullptr;
    tls_ = *std::move(context);
  }
  options.tls_context = tls_;
  auto shared = upstream::make_shared_group(options);
  if (!shared) return nullptr;
  if (groups_.size() >= kMaxServers) groups_.clear();
  return groups_[std::move(key)] = upstream::UpstreamGroup::create(loop_, resolver_, *std::move(shared));
}

}  // namespace meridian::edge

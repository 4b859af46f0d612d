#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "edge/sites/site.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// One worker's connections to the servers that `follow` leads to. A pattern may name any number of servers,
// so they are added on first use, and only a few are kept.
class RedirectTargetPool {
 public:
  RedirectTargetPool(EventLoop& loop, Resolver& resolver) : loop_(loop), resolver_(resolver) {}

  // `server` is "scheme://authority". The connections have the site's timeouts and address rules, but none of
  // its TLS settings. Returns nullptr if `server` is not valid.
  std::shared_ptr<upstream::UpstreamGroup> connections_to(const Site& site, const std::string& server);

 private:
  static constexpr std::size_t kMaxServers = 256;
  // The site's own origins stand for its settings.
  using Key = std::pair<std::shared_ptr<const upstream::SharedUpstreamGroup>, std::string>;

  EventLoop& loop_;
  Resolver& resolver_;
  std::shared_ptr<TlsClientContext> tls_;  // shared, because loading the system's CAs is slow
  std::map<Key, std::shared_ptr<upstream::UpstreamGroup>> groups_;
};

}  // namespace meridian::edge

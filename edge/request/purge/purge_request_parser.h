#pragma once

#include <functional>
#include <string_view>

#include "config/edge_config.h"
#include "lib/base/result.h"
#include "lib/http/message.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// An HTTP purge request, with the site that its Host belongs to.
struct PurgeRequest {
  const http::RequestHead& head;
  std::string_view authority;
  const config::SiteConfig& site;
  std::function<bool(std::string_view authority)> is_host_of_site;
};

// Reads the purge that the sender means. Plugins of web applications speak to Varnish, nginx or Fastly, each
// in its own way; docs/serve/purging.md lists what they send. A purge may cover more than was meant, never
// less: a request for which there is no such purge fails with a sentence that says what to send in its place.
[[nodiscard]] Result<wire::Purge> parse_purge_request(const PurgeRequest& request);

}  // namespace meridian::edge

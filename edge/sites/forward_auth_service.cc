#include "edge/sites/forward_auth_service.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace meridian::edge {

Result<std::shared_ptr<const ForwardAuthService>> make_forward_auth_service(
    const config::RequireForwardConfig& config, const std::string& site_name,
    const std::shared_ptr<const OutboundAddressRules>& reach, SiteFileCache& files, bool accepts_bad_files) {
  static std::atomic<std::uint64_t> next_id = 0;
  std::optional<config::ForwardAuthUrl> url = config::parse_forward_auth_url(config.url);
  if (!url) return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "require.forward.url is not valid");

  upstream::UpstreamGroupOptions options;
  options.name = site_name;
  upstream::UpstreamTargetOptions& server = options.targets.emplace_back();
  server.url = url->server;
  // Answers carry tokens and sessions in their headers.
  server.limits.line_bytes = server.limits.header_bytes = 64 * 1024;
  options.allowed_addresses = reach;
  options.tls.ca_file = config.ca_file;
  options.connect_timeout_ms = std::min(options.connect_timeout_ms, config.timeout_ms);
  options.first_byte_timeout_ms = options.between_bytes_timeout_ms = config.timeout_ms;
  options.total_timeout_ms = options.queue_timeout_ms = config.timeout_ms;
  // Requests fail at once while the service is down. The site is closed meanwhile, so retry soon.
  options.last_resort = false;
  options.breaker_open_ms = options.eject_ms = 1000;
  auto servers = upstream::make_shared_group(options);
  if (!servers && !accepts_bad_files) return Failure(servers.error());

  auto service = std::make_shared<ForwardAuthService>();
  service->config = config;
  service->inputs = config::make_forward_auth_inputs(config.send);
  service->login = config::ValueTemplate(config.login_url, config::TemplatePlace::kRedirect, nullptr);
  service->target = std::move(url->target);
  if (servers) service->servers = *std::move(servers);
  service->ca_file_hash = files.content_hash({config.ca_file});
  service->key_prefix = std::to_string(next_id.fetch_add(1, std::memory_order_relaxed)) + '\n';
  return std::shared_ptr<const ForwardAuthService>(std::move(service));
}

}  // namespace meridian::edge

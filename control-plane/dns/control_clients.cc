#include "control-plane/dns/control_clients.h"

#include <string>
#include <utility>

#include "lib/base/bounded_file.h"

namespace meridian::name_server {

Result<std::unique_ptr<ControlNodeClients>> make_control_clients(
    EventLoop& loop, Resolver& resolver, const config::DnsControlConfig& config,
    std::shared_ptr<ControlNodeAddresses> addresses) {
  TlsClientOptions options;
  options.ca_file = config.ca_file;
  options.tolerates_slow_clock = true;
  auto tls = TlsClientContext::create(options);
  if (!tls) return Failure(tls.error());
  return ControlNodeClients::create(loop, resolver,
                                    {.addresses = std::move(addresses),
                                     .tls = *std::move(tls),
                                     .program = "meridian-dns",
                                     .max_response_bytes = http::HttpClient::Limits().body_bytes});
}

Result<void> reload_api_token(const config::DnsControlConfig& config, ControlNodeClients& clients) {
  Result<std::string> line = read_first_line(config.token_file);
  if (!line && line.error().code == ErrorCode::kTooLarge) return Failure(line.error());
  if (!line || line->empty())
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "cannot read a token from the first line of " + config.token_file);
  clients.set_token(*std::move(line));
  return {};
}

}  // namespace meridian::name_server

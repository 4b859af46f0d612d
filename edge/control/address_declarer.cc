#include "edge/control/address_declarer.h"

#include <utility>

#include "lib/wire/json.h"

namespace meridian::edge {

AddressDeclarer::AddressDeclarer(EventLoop& loop, Resolver& resolver,
                                 std::shared_ptr<const ControlNodeAddresses> nodes,
                                 std::shared_ptr<TlsClientContext> tls, wire::EdgeDeclaration declaration,
                                 std::int64_t started_ms, Logger logger)
    : loop_(loop),
      resolver_(resolver),
      nodes_(std::move(nodes)),
      tls_(std::move(tls)),
      declaration_(std::move(declaration)),
      started_ms_(started_ms),
      logger_(std::move(logger)),
      timer_(loop, [this] { send_declaration(); }) {}

void AddressDeclarer::start() {
  // Drop the connection, which may have been made with an earlier certificate.
  operation_.reset();
  client_.reset();
  backoff_.reset();
  timer_.arm(0);
}

void AddressDeclarer::send_declaration() {
  if (client_ == nullptr) {
    auto server = http::parse_server_url(nodes_->url_for_attempt(next_server_++), tls_);
    if (!server) return;
    client_ = std::make_unique<http::HttpClient>(loop_, resolver_, *std::move(server));
  }
  http::ClientRequest request;
  request.method = "PUT";
  request.target = "/v1/edges/self/addresses?started_ms=" + std::to_string(started_ms_);
  http::append_field(request.fields, "Content-Type", "application/json");
  request.body = serialize(declaration_);
  operation_ = client_->send(std::move(request),
                             [this](const Result<http::ClientResponse>& response) { on_response(response); });
}

void AddressDeclarer::on_response(const Result<http::ClientResponse>& response) {
  const int status = response ? response->status : 0;
  const Result<wire::Json> json = wire::Json::parse(response ? response->body : "");
  const auto member = [&json](std::string_view name) {
    const wire::Json* const value = json ? json->find(name) : nullptr;
    return value == nullptr ? wire::Json() : *value;
  };
  const auto log_once = [this](LogLevel level, const std::string& line) {
    if (std::exchange(last_logged_, line) != line) logger_.log(level, line);
  };
  operation_.reset();
  if (status == 200) {
    log_once(LogLevel::kInfo, "this edge is " + declaration_.name + " in region " + member("region").text());
    backoff_.reset();
    if (!member("complete").as_bool()) timer_.arm(kRepeatMs);
    return;
  }
  // The event stream and the reports log why a node is unreachable or rejects the certificate.
  if (status == 400 || status == 409 || status == 422)
    log_once(LogLevel::kError, "the control plane refuses this edge's addresses: " + member("detail").text());
  client_.reset();
  timer_.arm(backoff_.next_ms());
}

}  // namespace meridian::edge

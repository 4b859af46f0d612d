#include "control-plane/cli/client/api_session.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/digest.h"
#include "lib/nodes/control_node_addresses.h"

namespace meridian::cli {
namespace {

// Request timeout. Longer than the server's own wait for the store, so that its error response arrives.
constexpr std::int64_t kTimeoutMs = 30'000;
// Minimum timeout per request, even after the session's deadline.
constexpr std::int64_t kMinTimeoutMs = 2000;
// Timeout of the readiness probe; slower nodes are skipped.
constexpr std::int64_t kReadinessTimeoutMs = 2000;
// Timeouts for a large download: kPrepareTimeoutMs for the server to prepare the response, and kMaxSilenceMs
// between pieces of the body.
constexpr std::int64_t kPrepareTimeoutMs = 600'000;
constexpr std::int64_t kMaxSilenceMs = 60'000;
constexpr std::size_t kMaxLineBytes = 64 * 1024 * 1024;

wire::JsonLimits answer_limits() {
  wire::JsonLimits limits;
  limits.bytes = kMaxLineBytes;
  limits.values = 4'000'000;
  return limits;
}

// Converts an API error response into a failure with the server's message.
Failure refused(int status, std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body, answer_limits());
  const wire::Json* const detail = json ? json->find("detail") : nullptr;
  // The admin listener of an edge sends only a title.
  if (const wire::Json* const title =
          json && detail == nullptr && status < 500 ? json->find("title") : nullptr)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, title->text());
  std::string sentence = detail != nullptr ? detail->text() : "the server answered " + std::to_string(status);
  if (status == 401) sentence += " Log in again with `meridian login`.";
  // A request that failed with a server error may still have taken effect.
  const bool is_unknown = status >= 500 && status != 501;
  const ErrorCode code = is_unknown ? ErrorCode::kUnavailable : ErrorCode::kInvalid;
  return fail(code, ErrorSource::kOperator, std::move(sentence), is_unknown);
}

// Marks an error as "outcome unknown": without a parsable response, the request may or may not have taken
// effect.
Error unknown(Error error) {
  if (error.code != ErrorCode::kClosed) error.code = ErrorCode::kUnavailable;
  return error;
}

// Returns true if the request has failed, and a repetition cannot make it take effect twice.
bool may_repeat_request(const http::ClientRequest& request, const Result<http::ClientResponse>& answer) {
  // A node that stops closes its idle connections, perhaps just as a request is sent.
  const bool is_idempotent = request.method != "POST" || request.target == "/v1/config/plan";
  if (!answer)
    return answer.error().retryable || request.method == "GET" ||
           (is_idempotent && answer.error().code == ErrorCode::kClosed);
  if (answer->status != 503) return false;
  const Result<wire::Json> problem = wire::Json::parse(answer->body);
  const wire::Json* const retryable = problem ? problem->find("retryable") : nullptr;
  return retryable != nullptr && retryable->as_bool();
}

Error with_key(Error error, const std::string& key) {
  if (error.context.ends_with('.')) error.context.pop_back();
  error.context += "; run the command again with --key " + key;
  return error;
}

}  // namespace

std::string random_idempotency_key() { return random_hex(12); }

Result<std::unique_ptr<ApiSession>> ApiSession::open(const SavedLogin& login,
                                                     const std::string& certificate_name) {
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  std::shared_ptr<TlsClientContext> tls;
  if (std::any_of(login.servers.begin(), login.servers.end(),
                  [](const std::string& url) { return url.starts_with("https://"); })) {
    TlsClientOptions options;
    options.ca_file = login.ca_file;
    options.pin = login.pin;
    auto made = TlsClientContext::create(options);
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  std::vector<http::ServerEndpoint> servers;
  for (const std::string& url : login.servers) {
    Result<http::ServerEndpoint> server = http::parse_server_url(url, tls);
    if (!server) return Failure(server.error());
    server->server_name = certificate_name;
    servers.push_back(*std::move(server));
  }
  std::unique_ptr<Resolver> resolver = Resolver::create(**loop, {});
  std::unique_ptr<ApiSession> session(
      new ApiSession(*std::move(loop), std::move(resolver), std::move(servers), login.token));
  session->server_urls_ = login.servers;
  return session;
}

Result<std::unique_ptr<ApiSession>> ApiSession::open_socket(const std::string& path) {
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  http::ServerEndpoint server;
  server.host = "localhost";
  server.socket_path = path;
  std::unique_ptr<Resolver> resolver = Resolver::create(**loop, {});
  return std::unique_ptr<ApiSession>(new ApiSession(*std::move(loop), std::move(resolver), {server}, ""));
}

ApiSession::ApiSession(std::unique_ptr<EventLoop> loop, std::unique_ptr<Resolver> resolver,
                       std::vector<http::ServerEndpoint> servers, std::string token)
    : loop_(std::move(loop)), resolver_(std::move(resolver)), token_(std::move(token)) {
  for (http::ServerEndpoint& server : servers)
    nodes_.push_back(std::make_unique<http::HttpClient>(*loop_, *resolver_, std::move(server)));
}

http::ClientRequest ApiSession::build_request(const std::string& method, const std::string& target) const {
  http::ClientRequest request;
  request.method = method;
  request.target = target;
  const std::int64_t left_ms = deadline_ms_ - loop_->clock().mono_ms();
  request.timeout_ms = std::clamp(left_ms, kMinTimeoutMs, kTimeoutMs);
  if (!token_.empty()) http::append_field(request.fields, "Authorization", "Bearer " + token_);
  return request;
}

Result<wire::Json> ApiSession::request_json(const std::string& method, const std::string& target,
                                            std::string body, const std::string& idempotency_key,
                                            const std::string& fields) {
  http::ClientRequest http_request = build_request(method, target);
  http_request.fields.append(fields);
  if (!body.empty()) http::append_field(http_request.fields, "Content-Type", "application/json");
  if (!idempotency_key.empty()) http::append_field(http_request.fields, "Idempotency-Key", idempotency_key);
  http_request.body = std::move(body);
  const Result<http::ClientResponse> answer =
      send_to_any_node(http_request, [&] { return send(http_request); });
  if (!answer) return Failure(unknown(answer.error()));
  if (answer->status < 200 || answer->status > 299) return refused(answer->status, answer->body);
  Result<wire::Json> json = wire::Json::parse(answer->body, answer_limits());
  if (!json) return Failure(unknown(json.error()));
  return json;
}

Result<http::ClientResponse> ApiSession::send_to_any_node(
    const http::ClientRequest& request, const std::function<Result<http::ClientResponse>()>& send_once) {
  constexpr std::int64_t kPauseMs = 200;
  select_ready_node();
  bool has_tls_failed = false;
  for (std::size_t tries = 1;; ++tries) {
    const std::int64_t began_ms = loop_->clock().mono_ms();
    Result<http::ClientResponse> answer = send_once();
    if (!may_repeat_request(request, answer)) return answer;
    if (tries + skipped_until_ms_.size() >= nodes_.size()) {
      restart_wait_ms_ -= loop_->clock().mono_ms() - began_ms + kPauseMs;
      const bool is_permanent = !answer && answer.error().code == ErrorCode::kInvalid;
      if (restart_wait_ms_ < 0 || is_permanent || is_past_deadline()) return answer;
      // A node that stops may close a connection during the handshake, but a wrong certificate stays wrong.
      if (!answer && answer.error().code == ErrorCode::kTls && std::exchange(has_tls_failed, true))
        return answer;
      sleep_ms(kPauseMs);
    }
    switch_to_next_node();
  }
}

Result<http::ClientResponse> ApiSession::send(const http::ClientRequest& request) {
  std::optional<Result<http::ClientResponse>> answer;
  const auto operation = current_node_client().send(request, [&](Result<http::ClientResponse> response) {
    answer.emplace(std::move(response));
    loop_->stop();
  });
  while (!answer) loop_->run();
  return *std::move(answer);
}

// Selects the first ready node, so that a hung or disconnected node cannot use up the command's timeout. If
// none is ready, uses those that have answered, which then report the reason.
void ApiSession::select_ready_node() {
  if (nodes_.size() == 1 || std::exchange(has_chosen_, true)) return;
  http::ClientRequest probe;
  probe.method = "GET";
  probe.target = "/readyz";
  probe.timeout_ms = kReadinessTimeoutMs;
  bool has_answer = false;
  for (node_ = 0; node_ < nodes_.size(); ++node_) {
    const Result<http::ClientResponse> answer = send(probe);
    if (answer && answer->status == 200) return;
    has_answer = has_answer || answer;
    if (!answer && answer.error().code == ErrorCode::kTimeout)
      skipped_until_ms_[node_] = loop_->clock().mono_ms() + kTimeoutMs;
  }
  if (!has_answer) skipped_until_ms_.clear();
  node_ = nodes_.size() - 1;
  switch_to_next_node();
}

void ApiSession::switch_to_next_node() {
  std::erase_if(skipped_until_ms_,
                [this](const auto& each) { return each.second <= loop_->clock().mono_ms(); });
  do {
    node_ = (node_ + 1) % nodes_.size();
  } while (skipped_until_ms_.contains(node_));
}

Result<wire::Json> ApiSession::post_idempotent(const std::string& target, const std::string& body,
                                               const std::string& idempotency_key,
                                               const std::string& fields) {
  Result<wire::Json> answer = request_json("POST", target, body, idempotency_key, fields);
  if (!answer && answer.error().code != ErrorCode::kInvalid && !is_past_deadline()) {
    switch_to_next_node();
    answer = request_json("POST", target, body, idempotency_key, fields);
  }
  if (answer || answer.error().code == ErrorCode::kInvalid) return answer;
  return Failure(with_key(answer.error(), idempotency_key));
}

Result<std::vector<wire::Json>> ApiSession::fetch_all_pages(const std::string& path, std::string_view name) {
  std::vector<wire::Json> all;
  std::string target = path;
  while (true) {
    Result<wire::Json> page = request_json("GET", target);
    if (!page) return Failure(page.error());
    const wire::Json* const items = page->find(name);
    if (items == nullptr)
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  "the server's answer has no member '" + std::string(name) + "'");
    all.insert(all.end(), items->items().begin(), items->items().end());
    const wire::Json* const more = page->find("more");
    const wire::Json* const next = page->find("next");
    if (more == nullptr || !more->as_bool() || next == nullptr) return all;
    target = path + (path.find('?') == std::string::npos ? "?" : "&") + "after=" + url_encode(next->text());
  }
}

std::string ApiSession::derive_secret(std::string_view name) const {
  return sha256_hex(std::string(name) + "\n" + token_);
}

void ApiSession::set_timeout(std::int64_t ms) { deadline_ms_ = loop_->clock().mono_ms() + ms; }

bool ApiSession::is_past_deadline() const { return loop_->clock().mono_ms() >= deadline_ms_; }

void ApiSession::sleep_ms(std::int64_t ms) {
  bool is_over = false;
  Timer timer(*loop_, [&] {
    is_over = true;
    loop_->stop();
  });
  timer.arm(ms);
  while (!is_over) loop_->run();
}

Result<void> ApiSession::stream_lines(const std::string& target,
                                      const std::function<bool(std::string_view)>& line) {
  std::string unread;
  bool is_too_long = false;
  Result<void> end = stream(build_request("GET", target), [&](std::string_view bytes) {
    unread.append(bytes);
    std::size_t begin = 0;
    for (std::size_t at = 0; (at = unread.find('\n', begin)) != std::string::npos; begin = at + 1) {
      if (!line(std::string_view(unread).substr(begin, at - begin))) return false;
    }
    unread.erase(0, begin);
    is_too_long = unread.size() > kMaxLineBytes;
    return !is_too_long;
  });
  if (is_too_long)
    return fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "the server sent a line that is too long");
  return end;
}

Result<void> ApiSession::stream_body(const std::string& target,
                                     const std::function<bool(std::string_view)>& on_chunk) {
  http::ClientRequest request = build_request("GET", target);
  request.timeout_ms = kPrepareTimeoutMs;
  request.idle_timeout_ms = kMaxSilenceMs;
  return stream(request, on_chunk);
}

// A stream that has begun is not repeated, because `on_chunk` would get its start twice.
Result<void> ApiSession::stream(const http::ClientRequest& request,
                                const std::function<bool(std::string_view)>& on_chunk) {
  std::optional<Result<void>> end;
  const auto finish = [&](Result<void> result) {
    end.emplace(std::move(result));
    loop_->stop();
  };
  const auto answer = send_to_any_node(request, [&]() -> Result<http::ClientResponse> {
    http::ClientResponse response;
    http::HttpClient::StreamHandlers handlers;
    handlers.on_head = [&](const http::ResponseHead& head) { response.status = head.status; };
    handlers.on_bytes = [&](std::string_view piece) {
      if (response.status != 200) {
        response.body.append(piece.substr(0, kMaxLineBytes - response.body.size()));
      } else if (!end && !on_chunk(piece)) {
        finish({});
      }
    };
    handlers.on_end = finish;
    end.reset();
    const auto operation = current_node_client().send_streaming(request, std::move(handlers));
    while (!end) loop_->run();
    if (response.status == 0 && !*end) return Failure(end->error());
    return response;
  });
  if (!answer) return Failure(answer.error());
  if (answer->status != 200) return refused(answer->status, answer->body);
  return *std::move(end);
}

void add_listed_nodes_to_login(ApiSession& session, const std::string& path) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_uid != ::geteuid()) return;
  const Result<wire::Json> description = session.request_json("GET", "/v1/nodes");
  Result<SavedLogin> login = read_login(path);
  if (!description || !login || login->servers != session.server_urls()) return;
  // A silent node at the start of the list would delay every command.
  login->servers = {session.current_server_url()};
  for (const auto& urls : {parse_node_description(description->to_text()).nodes, session.server_urls()}) {
    for (const std::string& url : urls) {
      if (!std::ranges::contains(login->servers, url) && login->servers.size() < kMaxLoginServers)
        login->servers.push_back(url);
    }
  }
  if (login->servers != session.server_urls()) static_cast<void>(write_login(path, *login));
}

}  // namespace meridian::cli

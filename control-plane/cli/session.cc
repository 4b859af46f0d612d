#include "control-plane/cli/session.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/digest.h"

namespace meridian::cli {
namespace {

// A command waits some seconds for the store; the answer that says so is worth waiting for.
constexpr std::int64_t kTimeoutMs = 30'000;
// Each request gets this much, also when the time for all of them is over.
constexpr std::int64_t kLeastTimeoutMs = 2000;
// A node that takes longer to say that it is ready is not asked for anything else.
constexpr std::int64_t kReadyMs = 2000;
// A large answer may take the server long to make, and then comes without pauses.
constexpr std::int64_t kMakingMs = 600'000;
constexpr std::int64_t kMostSilenceMs = 60'000;
constexpr std::size_t kMostLineBytes = 64 * 1024 * 1024;

wire::JsonLimits answer_limits() {
  wire::JsonLimits limits;
  limits.bytes = kMostLineBytes;
  limits.values = 4'000'000;
  return limits;
}

// The problem that the API has answered, in its own words.
Failure refused(int status, std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body, answer_limits());
  const wire::Json* const detail = json ? json->find("detail") : nullptr;
  std::string sentence = detail != nullptr ? detail->text() : "the server answered " + std::to_string(status);
  if (status == 401) sentence += " Log in again with `meridian login`.";
  // A request that was answered with 503, or that failed on the way, may have taken effect.
  const bool is_unknown = status >= 500 && status != 501;
  const ErrorCode code = is_unknown ? ErrorCode::kUnavailable : ErrorCode::kInvalid;
  return fail(code, ErrorSource::kOperator, std::move(sentence), is_unknown);
}

// An answer that cannot be parsed does not say whether the request took effect.
Error unknown(Error error) {
  if (error.code != ErrorCode::kClosed) error.code = ErrorCode::kUnavailable;
  return error;
}

Error with_key(Error error, const std::string& key) {
  if (error.context.ends_with('.')) error.context.pop_back();
  error.context += "; run the command again with --key " + key;
  return error;
}

}  // namespace

std::string random_key() { return random_hex(12); }

Result<std::unique_ptr<Session>> Session::open(const Login& login, const std::string& certificate_name) {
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
  std::vector<http::ClientServer> servers;
  for (const std::string& url : login.servers) {
    Result<http::ClientServer> server = http::parse_server(url, tls);
    if (!server) return Failure(server.error());
    server->server_name = certificate_name;
    servers.push_back(*std::move(server));
  }
  std::unique_ptr<Resolver> resolver = Resolver::create(**loop, {});
  return std::unique_ptr<Session>(
      new Session(*std::move(loop), std::move(resolver), std::move(servers), login.token));
}

Session::Session(std::unique_ptr<EventLoop> loop, std::unique_ptr<Resolver> resolver,
                 std::vector<http::ClientServer> servers, std::string token)
    : loop_(std::move(loop)), resolver_(std::move(resolver)), token_(std::move(token)) {
  for (http::ClientServer& server : servers)
    nodes_.push_back(std::make_unique<http::Client>(*loop_, *resolver_, std::move(server)));
}

http::ClientRequest Session::request(const std::string& method, const std::string& target) const {
  http::ClientRequest request;
  request.method = method;
  request.target = target;
  const std::int64_t left_ms = deadline_ms_ - loop_->clock().mono_ms();
  request.timeout_ms = std::clamp(left_ms, kLeastTimeoutMs, kTimeoutMs);
  if (!token_.empty()) http::append_field(request.fields, "Authorization", "Bearer " + token_);
  return request;
}

Result<wire::Json> Session::ask(const std::string& method, const std::string& target, std::string body,
                                const std::string& idempotency_key, const std::string& fields) {
  http::ClientRequest asked = request(method, target);
  asked.fields.append(fields);
  if (!body.empty()) http::append_field(asked.fields, "Content-Type", "application/json");
  if (!idempotency_key.empty()) http::append_field(asked.fields, "Idempotency-Key", idempotency_key);
  asked.body = std::move(body);
  choose_node();
  Result<http::ClientResponse> answer = send(asked);
  // A request that has reached nobody, or changes nothing, may go to another node.
  for (std::size_t i = 1; i < nodes_.size() && !answer && (answer.error().retryable || method == "GET");
       ++i) {
    try_next_node();
    answer = send(asked);
  }
  if (!answer) return Failure(unknown(answer.error()));
  if (answer->status < 200 || answer->status > 299) return refused(answer->status, answer->body);
  Result<wire::Json> json = wire::Json::parse(answer->body, answer_limits());
  if (!json) return Failure(unknown(json.error()));
  return json;
}

Result<http::ClientResponse> Session::send(const http::ClientRequest& request) {
  std::optional<Result<http::ClientResponse>> answer;
  const auto operation = node().send(request, [&](Result<http::ClientResponse> response) {
    answer.emplace(std::move(response));
    loop_->stop();
  });
  while (!answer) loop_->run();
  return *std::move(answer);
}

// A node that hangs, or cannot reach the log, would otherwise cost a command its time. When none is ready,
// the first is asked and says why.
void Session::choose_node() {
  if (nodes_.size() == 1 || std::exchange(has_chosen_, true)) return;
  http::ClientRequest question;
  question.method = "GET";
  question.target = "/readyz";
  question.timeout_ms = kReadyMs;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const Result<http::ClientResponse> answer = send(question);
    if (answer && answer->status == 200) return;
    try_next_node();
  }
}

Result<wire::Json> Session::ask_once(const std::string& target, const std::string& body,
                                     const std::string& idempotency_key, const std::string& fields) {
  Result<wire::Json> answer = ask("POST", target, body, idempotency_key, fields);
  if (!answer && answer.error().code != ErrorCode::kInvalid && !is_time_over()) {
    try_next_node();
    answer = ask("POST", target, body, idempotency_key, fields);
  }
  if (answer || answer.error().code == ErrorCode::kInvalid) return answer;
  return Failure(with_key(answer.error(), idempotency_key));
}

Result<std::vector<wire::Json>> Session::list(const std::string& path, std::string_view name) {
  std::vector<wire::Json> all;
  std::string target = path;
  while (true) {
    Result<wire::Json> page = ask("GET", target);
    if (!page) return Failure(page.error());
    const wire::Json* const items = page->find(name);
    if (items == nullptr)
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  "the server's answer has no member '" + std::string(name) + "'");
    all.insert(all.end(), items->items().begin(), items->items().end());
    const wire::Json* const more = page->find("more");
    const wire::Json* const next = page->find("next");
    if (more == nullptr || !more->flag() || next == nullptr) return all;
    target = path + (path.find('?') == std::string::npos ? "?" : "&") + "after=" + encoded(next->text());
  }
}

std::string Session::secret_for(std::string_view name) const {
  return sha256_hex(std::string(name) + "\n" + token_);
}

void Session::limit_time(std::int64_t ms) { deadline_ms_ = loop_->clock().mono_ms() + ms; }

bool Session::is_time_over() const { return loop_->clock().mono_ms() >= deadline_ms_; }

void Session::pause(std::int64_t ms) {
  bool is_over = false;
  Timer timer(*loop_, [&] {
    is_over = true;
    loop_->stop();
  });
  timer.arm(ms);
  while (!is_over) loop_->run();
}

Result<void> Session::lines(const std::string& target, const std::function<bool(std::string_view)>& line) {
  int status = 0;
  std::string unread;
  std::optional<Result<void>> end;
  http::Client::StreamHandlers handlers;
  handlers.on_head = [&](const http::ResponseHead& head) { status = head.status; };
  handlers.on_bytes = [&](std::string_view bytes) {
    unread.append(bytes);
    if (status != 200) return;
    std::size_t begin = 0;
    for (std::size_t at = 0; !end && (at = unread.find('\n', begin)) != std::string::npos; begin = at + 1) {
      if (!line(std::string_view(unread).substr(begin, at - begin))) end.emplace();
    }
    unread.erase(0, begin);
    if (unread.size() > kMostLineBytes)
      end.emplace(
          fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "the server sent a line that is too long"));
    if (end) loop_->stop();
  };
  handlers.on_end = [&](Result<void> result) {
    end.emplace(std::move(result));
    loop_->stop();
  };
  choose_node();
  const auto operation = node().stream(request("GET", target), std::move(handlers));
  while (!end) loop_->run();
  if (status != 0 && status != 200) return refused(status, unread);
  return *std::move(end);
}

Result<void> Session::bytes(const std::string& target, const std::function<bool(std::string_view)>& take) {
  int status = 0;
  std::string problem;
  std::optional<Result<void>> end;
  const auto finish = [&](Result<void> result) {
    end.emplace(std::move(result));
    loop_->stop();
  };
  http::Client::StreamHandlers handlers;
  handlers.on_head = [&](const http::ResponseHead& head) { status = head.status; };
  handlers.on_bytes = [&](std::string_view piece) {
    if (status != 200) {
      problem.append(piece.substr(0, kMostLineBytes - problem.size()));
    } else if (!end && !take(piece)) {
      finish({});
    }
  };
  handlers.on_end = finish;
  http::ClientRequest asked = request("GET", target);
  asked.timeout_ms = kMakingMs;
  asked.silence_ms = kMostSilenceMs;
  choose_node();
  const auto operation = node().stream(std::move(asked), std::move(handlers));
  while (!end) loop_->run();
  if (status != 0 && status != 200) return refused(status, problem);
  return *std::move(end);
}

}  // namespace meridian::cli

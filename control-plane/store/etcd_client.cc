#include "control-plane/store/etcd_client.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/backoff.h"
#include "lib/base/digest.h"

namespace meridian::control {
namespace {

constexpr std::int64_t kPauseMs = 50;  // delay after every server has been tried once

// A watch that is silent for this long is recreated, because its server may be partitioned.
constexpr std::int64_t kMaxSilenceMs = 10'000;
constexpr std::size_t kMaxAnswerBytes = 64 * 1024 * 1024;

http::ClientRequest request_for(std::string path, std::string body) {
  http::ClientRequest request;
  request.method = "POST";
  request.target = std::move(path);
  request.body = std::move(body);
  http::append_field(request.fields, "Content-Type", "application/json");
  return request;
}

// An etcd error, and whether another server might succeed.
struct EtcdError {
  std::string why;
  bool is_server_specific = false;
  ErrorCode code = ErrorCode::kIo;
};
EtcdError parse_etcd_error(const http::ClientResponse& response) {
  const Result<wire::Json> json = wire::Json::parse(response.body);
  const wire::Json* const message = json ? json->find("message") : nullptr;
  const bool has_words = message != nullptr && message->is_kind(wire::Json::Kind::kString);
  // The gateway responds with JSON even for 404, so a 404 without JSON means that there is no gateway.
  if (response.status == 404 && !has_words)
    return {"the server has no JSON gateway; start etcd without --enable-grpc-gateway=false", true};
  const std::string why = has_words ? message->text() : "status " + std::to_string(response.status);
  // etcd 3.6 reports this server-specific error with status 400.
  if (why.find("not supported for learner") != std::string::npos)
    return {"the server is a learner, which answers no requests before `etcdctl member promote`", true};
  // Do not try other etcd members: an exhausted quota on one member blocks writes on all.
  if (why.find("database space exceeded") != std::string::npos) return {why, false, ErrorCode::kTooLarge};
  // A 4xx error is caused by the request, so other servers would return it too.
  return {why, response.status < 400 || response.status >= 500};
}

}  // namespace

// One request and its retries. Owned by the EtcdClient.
class EtcdClient::PendingRequest {
 public:
  PendingRequest(EtcdClient& owner, std::string path, std::string body, std::int64_t attempt_ms, Done done)
      : owner_(owner),
        request_(request_for(std::move(path), std::move(body))),
        budget_ms_(std::max(owner.options_.budget_ms, attempt_ms)),
        is_small_(attempt_ms == owner.options_.attempt_ms),
        started_ms_(owner.loop_.clock().mono_ms()),
        done_(std::move(done)),
        pause_(owner.loop_, [this] { attempt(); }) {
    request_.timeout_ms = attempt_ms;
    raise_timeout(2 * owner.latency_ms_);
    attempt();
  }
  Done take_done() { return std::move(done_); }

 private:
  // The budget must leave time for a second server.
  void raise_timeout(std::int64_t to_ms) {
    request_.timeout_ms = std::max(request_.timeout_ms, std::min(to_ms, budget_ms_ / 2));
  }
  void attempt() {
    attempted_ms_ = owner_.loop_.clock().mono_ms();
    std::size_t server = 0;
    http::HttpClient& client = owner_.preferred_server(server);
    operation_ = client.send(request_, [this, server](Result<http::ClientResponse> response) {
      on_response(server, std::move(response));
    });
  }
  void on_response(std::size_t server, Result<http::ClientResponse> response) {
    if (response && response->status == 200) {
      if (is_small_)
        owner_.latency_ms_ =
            std::max(owner_.loop_.clock().mono_ms() - attempted_ms_, owner_.latency_ms_ * 3 / 4);
      wire::JsonLimits limits;
      limits.bytes = kMaxAnswerBytes;
      Result<wire::Json> json = wire::Json::parse(response->body, limits);
      if (json) return owner_.finish_request(*this, std::move(json));
      return owner_.finish_request(
          *this, fail(ErrorCode::kIo, ErrorSource::kOperator, "etcd: " + json.error().context));
    }
    const EtcdError refused =
        response ? parse_etcd_error(*response) : EtcdError{response.error().context, true};
    if (!refused.is_server_specific)
      return owner_.finish_request(*this, fail(refused.code, ErrorSource::kOperator, "etcd: " + refused.why));
    // Errors from the HTTP client already name the server.
    errors_[server] = (response ? owner_.clients_[server]->server().authority() + ": " : "") + refused.why;
    owner_.on_server_failed(server);
    if (owner_.loop_.clock().mono_ms() - started_ms_ >= budget_ms_)
      return owner_.finish_request(
          *this, fail(ErrorCode::kUnavailable, ErrorSource::kOperator, combined_errors(), true));
    // If every server times out, they may all be distant.
    if (!response && response.error().code == ErrorCode::kTimeout &&
        ++timeouts_ % owner_.clients_.size() == 0)
      raise_timeout(2 * request_.timeout_ms);
    // Back off after each full round, so that servers that fail fast are not retried in a tight loop.
    ++attempts_;
    const bool is_round = attempts_ % owner_.clients_.size() == 0;
    pause_.arm(is_round ? centered_jitter(kPauseMs, random_u64()) : 1);
  }

  // Returns the errors of all servers that were tried, as one message.
  std::string combined_errors() const {
    std::string text = "etcd: ";
    for (const auto& [server, why] : errors_) text.append(text.size() > 6 ? "; " : "").append(why);
    return text;
  }

  EtcdClient& owner_;
  http::ClientRequest request_;
  const std::int64_t budget_ms_;
  const bool is_small_;
  const std::int64_t started_ms_;
  std::int64_t attempted_ms_ = 0;
  Done done_;
  std::size_t attempts_ = 0, timeouts_ = 0;
  std::map<std::size_t, std::string> errors_;  // last error per server index
  std::unique_ptr<AsyncOperation> operation_;
  Timer pause_;
};

// A streaming watch request. Every chunk of its response signals a change.
class EtcdClient::Watch {
 public:
  Watch(EtcdClient& owner, std::string key, std::function<void()> changed)
      : owner_(owner),
        key_(std::move(key)),
        changed_(std::move(changed)),
        again_(owner.loop_, [this] { begin(); }) {
    begin();
  }

 private:
  void begin() {
    std::string body;
    wire::JsonWriter writer(body);
    writer.begin_object().key("create_request").begin_object().key("key").string(to_base64(key_));
    writer.end_object().end_object();
    http::ClientRequest request = request_for("/v3/watch", std::move(body));
    // With this header, a server that has lost its leader ends the watch instead of going silent.
    http::append_field(request.fields, "Grpc-Metadata-Hasleader", "true");
    request.timeout_ms = std::max(owner_.options_.attempt_ms, owner_.latency_ms_) * 3;
    request.idle_timeout_ms = kMaxSilenceMs;
    http::HttpClient& client = owner_.preferred_server(server_);
    http::HttpClient::StreamHandlers handlers;
    // The first chunk confirms the watch. It also triggers the callback, to pick up earlier changes.
    is_confirmed_ = false;
    handlers.on_head = [this](const http::ResponseHead& head) { watches_ = head.status == 200; };
    handlers.on_bytes = [this](std::string_view piece) {
      // A server may report a watch error in the body, whatever the status code.
      if (piece.starts_with(R"({"error")")) watches_ = false;
      is_confirmed_ = watches_;
      if (is_confirmed_) changed_();
    };
    handlers.on_end = [this](const Result<void>&) { on_end(); };
    operation_ = client.send_streaming(std::move(request), std::move(handlers));
  }
  void on_end() {
    // Fail over to another etcd member only if this one never confirmed the watch. A confirmed watch that
    // later goes silent does not prove that the member has failed.
    if (!is_confirmed_) owner_.on_server_failed(server_);
    again_.arm(centered_jitter(4 * kPauseMs, random_u64()));
  }

  EtcdClient& owner_;
  const std::string key_;
  const std::function<void()> changed_;
  std::size_t server_ = 0;
  bool watches_ = false;  // true if the server's response indicates an active watch
  bool is_confirmed_ = false;
  std::unique_ptr<AsyncOperation> operation_;
  Timer again_;
};

EtcdClient::EtcdClient(EventLoop& loop, Resolver& resolver, const EtcdOptions& options)
    : loop_(loop), options_(options) {
  for (const http::ServerEndpoint& server : options.endpoints)
    clients_.push_back(std::make_unique<http::HttpClient>(loop, resolver, server));
}

EtcdClient::~EtcdClient() = default;

http::HttpClient& EtcdClient::preferred_server(std::size_t& index) {
  index = preferred_;
  return *clients_[preferred_];
}

void EtcdClient::on_server_failed(std::size_t index) {
  // If several requests fail on the same server, only the first advances to the next server.
  if (index == preferred_) preferred_ = (preferred_ + 1) % clients_.size();
}

void EtcdClient::send_request(std::string path, std::string body, Done done) {
  send_request(std::move(path), std::move(body), options_.attempt_ms, std::move(done));
}

void EtcdClient::send_request(std::string path, std::string body, std::int64_t attempt_ms, Done done) {
  auto pending =
      std::make_unique<PendingRequest>(*this, std::move(path), std::move(body), attempt_ms, std::move(done));
  PendingRequest* const key = pending.get();
  pending_requests_.emplace(key, std::move(pending));
}

void EtcdClient::finish_request(PendingRequest& pending, Result<wire::Json> answer) {
  const auto found = pending_requests_.find(&pending);
  // Defer the request's destruction to the end of the event loop iteration, because this function is called
  // from the request's own callback.
  std::shared_ptr<PendingRequest> last = std::move(found->second);
  pending_requests_.erase(found);
  loop_.defer_to_end_of_iteration([last] {});
  const Done done = pending.take_done();
  done(std::move(answer));
}

void EtcdClient::watch(std::string key, std::function<void()> changed) {
  watch_.reset();
  if (changed) watch_ = std::make_unique<Watch>(*this, std::move(key), std::move(changed));
}

}  // namespace meridian::control

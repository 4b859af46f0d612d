#include "edge/control/secret_stream_client.h"

#include <utility>

#include "lib/base/digest.h"
#include "lib/wire/secret.h"

namespace meridian::edge {

SecretStreamClient::SecretStreamClient(Dependencies parts, std::unique_ptr<EventLoop> loop)
    : deps_(std::move(parts)),
      loop_(std::move(loop)),
      resolver_(Resolver::create(*loop_, {})),
      reconnect_(*loop_, [this] { open_stream(); }) {}

Result<std::unique_ptr<SecretStreamClient>> SecretStreamClient::start(Dependencies parts) {
  auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  std::unique_ptr<SecretStreamClient> client(new SecretStreamClient(std::move(parts), *std::move(loop)));
  auto servers = ControlNodeClients::create(*client->loop_, *client->resolver_, client->deps_.nodes);
  if (!servers) return Failure(servers.error());
  client->servers_ = *std::move(servers);
  client->hold_reporter_ = std::make_unique<recovery::HoldReporter>(recovery::HoldReporter::Dependencies{
      *client->loop_, *client->servers_,
      [self = client.get()](const recovery::HoldAnswer& answer) { self->on_hold_answer(answer); },
      client->deps_.logger});
  client->mark_ = client->deps_.folder.read_mark();
  client->reconnect_.arm(0);
  client->thread_.start("secrets", *client->loop_);
  return client;
}

void SecretStreamClient::open_stream() {
  http::ClientRequest request;
  request.target = wire::kSecretStreamPath;
  request.fields = servers_->request_headers();
  if (mark_) http::append_field(request.fields, recovery::kMarkField, serialize(*mark_));
  request.timeout_ms = deps_.link.timeout_ms;
  request.idle_timeout_ms = deps_.link.silence_ms;
  partial_line_.clear();
  values_.clear();
  stream_ = servers_->client_at(server_).send_streaming(
      std::move(request), {.on_head = [this](const http::ResponseHead& head) { on_head(head); },
                           .on_bytes = [this](std::string_view bytes) { on_bytes(bytes); },
                           .on_end =
                               [this](const Result<void>& ended) {
                                 on_stream_lost(ended ? "the node ended the stream" : ended.error().context);
                               }});
}

void SecretStreamClient::hold_secrets() {
  recovery::Records records;
  wire::JsonWriter writer(records[recovery::kSecretsKey]);
  writer.begin_array();
  for (const auto& [name, value] : deps_.folder.read_all())
    writer.begin_array().string(name).string(to_base64(*value)).end_array();
  writer.end_array();
  hold_reporter_->set_report(std::make_shared<const recovery::HoldReport>(
      recovery::HoldReport{*mark_, recovery::digest_of(records), std::move(records)}));
  // The edge keeps asking for the stream, because a newer backup may be restored next.
  constexpr std::int64_t kRetryWhileHoldingMs = 60'000;
  stream_.reset();
  servers_->reset_connections();
  reconnect_.arm(kRetryWhileHoldingMs);
}

void SecretStreamClient::on_hold_answer(const recovery::HoldAnswer& answer) {
  if (answer.released.empty()) return;
  // The entry 0 is in every log. A node reads its store before it accepts any mark, so it cannot lag.
  mark_ = recovery::HistoryMark();
  hold_reporter_->set_report(nullptr);
  reconnect_.arm(0);
}

void SecretStreamClient::store_mark(std::string_view text) {
  const std::optional<recovery::HistoryMark> mark = recovery::parse_history_mark(text);
  if (!mark || std::exchange(mark_, mark) == mark) return;
  if (const auto written = deps_.folder.write_mark(*mark); !written)
    deps_.logger.error("cannot store the log position of the secrets: " + written.error().context);
}

void SecretStreamClient::on_head(const http::ResponseHead& head) {
  if (mark_ && head.fields.find(recovery::kLostField) != nullptr) return hold_secrets();
  const int status = head.status;
  if (status == 200) return hold_reporter_->set_report(nullptr);
  if (status != 404) return on_stream_lost("the node answers with status " + std::to_string(status));
  // A node of an older release has accepted no reference to a secret, so no version needs to wait for one.
  deps_.on_received({nullptr, UINT64_MAX});
  on_stream_lost("");
}

void SecretStreamClient::on_bytes(std::string_view bytes) {
  for (std::size_t end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    const std::string line = std::exchange(partial_line_, {}).append(bytes.substr(0, end));
    bytes.remove_prefix(end + 1);
    if (const auto handled = handle_line(line); !handled) return on_stream_lost(handled.error().context);
  }
  if (partial_line_.append(bytes).size() > wire::kMaxSecretEventBytes) on_stream_lost("a line is too long");
}

Result<void> SecretStreamClient::handle_line(std::string_view line) {
  Result<wire::SecretEvent> event = wire::parse_secret_event(line);
  if (!event) return Failure(event.error());
  if (event->type == wire::SecretEvent::Type::kSecret) {
    // The main thread writes the file again if this fails, and reports the error.
    if (!deps_.folder.contains(event->name)) static_cast<void>(deps_.folder.write(event->name, event->value));
    values_[event->name] = std::make_shared<const std::string>(std::move(event->value));
    if (values_.size() <= 2 * wire::kMaxSecrets) return {};
    return fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "the node sends too many secrets");
  }
  if (event->type != wire::SecretEvent::Type::kCurrent) return {};
  store_mark(event->mark);
  const bool is_new_version = std::exchange(config_version_, event->config_version) != event->config_version;
  if (const std::optional<std::vector<std::string>>& names = event->names) {
    SecretValues listed;
    for (const std::string& name : *names) listed.insert(values_.extract(name));
    values_ = std::move(listed);
    deps_.on_received({std::make_shared<const SecretValues>(values_), config_version_});
    return {};
  }
  // Only a later event shows that the stream stays up, so the first one does not reset the backoff.
  tries_ = 0;
  logged_error_.clear();
  if (is_new_version) deps_.on_received({nullptr, config_version_});
  return {};
}

void SecretStreamClient::on_stream_lost(const std::string& why) {
  stream_.reset();
  // Drop existing connections, because the edge's certificate may have been renewed.
  servers_->reset_connections();
  if (++tries_ > servers_->size() && !why.empty() && std::exchange(logged_error_, why) != why)
    deps_.logger.warning("cannot get secrets from any control node, so the edge keeps its current ones: " +
                         why);
  server_ = servers_->next_after(server_);
  reconnect_.arm(
      reconnect_backoff_ms(tries_, servers_->size(), deps_.link.retry_ms, loop_->random().next_u64()));
}

}  // namespace meridian::edge

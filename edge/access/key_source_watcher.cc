#include "edge/access/key_source_watcher.h"

#include <algorithm>
#include <utility>

#include "lib/base/version.h"
#include "lib/http/url_parts.h"

namespace meridian::edge {
namespace {

// Interval at which an unchanged key set is rewritten to refresh its timestamp.
constexpr std::int64_t kStoreKeySetAgainMs = 3'600'000;

Result<std::string> key_set_from_response(Result<http::ClientResponse> response) {
  if (!response) return Failure(response.error());
  if (response->status == 200) return std::move(response->body);
  return fail(ErrorCode::kInvalid, ErrorSource::kOrigin,
              "the answer has the status " + std::to_string(response->status));
}

}  // namespace

bool KeyFetchSchedule::should_fetch(std::int64_t now_ms, bool is_wanted) {
  is_wanted_ = is_wanted_ || is_wanted;
  if (now_ms < next_ms_ && (!is_wanted_ || now_ms < next_wanted_ms_)) return false;
  if (std::exchange(is_wanted_, false)) next_wanted_ms_ = now_ms + kMinRefetchIntervalMs;
  return true;
}

void KeyFetchSchedule::record_result(std::int64_t now_ms, bool has_succeeded) {
  next_ms_ = now_ms + (has_succeeded ? refresh_ms_ : std::min(backoff_ms_, refresh_ms_));
  backoff_ms_ = has_succeeded ? kInitialBackoffMs : std::min(2 * backoff_ms_, kMinRefetchIntervalMs);
  if (has_succeeded) keep_until_ms_ = now_ms + kMaxKeyAgeMs;
}

void KeySourceWatcher::refresh_if_due(const Logger& logger) {
  const std::shared_ptr<AuthKeySource> source = source_.lock();
  if (!source) return;
  if (source->location().kind != AuthKeySource::Kind::kUrl) {
    reload_file_if_changed(*source);
  } else if (!fetch_ && schedule_.should_fetch(loop_.now_ms(), source->consume_refresh_request())) {
    if (const Result<void> begun = start_key_fetch(source->location()); !begun)
      on_fetch_done(Failure(begun.error()));
  }
  std::string problem = source->last_error();
  if (!problem.empty())
    problem +=
        source->version() == 0 ? "; requests that need it get 503" : "; the keys fetched before stay in use";
  if (problem == logged_error_) {
    if (!store_error_.empty()) logger.error(std::exchange(store_error_, {}));
    return;
  }
  logged_error_ = problem;
  if (problem.empty()) return logger.info(source->location().name + " is in use again");
  logger.error("cannot use " + problem);
}

// Reads a changed file only once it has been stable since the last poll, because htpasswd truncates the file
// before writing.
void KeySourceWatcher::reload_file_if_changed(AuthKeySource& source) {
  const FileStatSnapshot stamp = FileStatSnapshot::from_path(source.location().name);
  if (std::exchange(seen_, stamp) == stamp && (stamp != source.file_stamp() || source.version() == 0))
    source.read_file();
}

Result<void> KeySourceWatcher::start_key_fetch(const AuthKeySource::Location& place) {
  const std::string& url = place.name;
  const std::size_t path = http::split_url(url, http::AuthorityEnd::kSlashOrQuery).origin.size();
  std::shared_ptr<TlsClientContext> tls;
  if (url.starts_with("https")) {
    TlsClientOptions options;
    options.ca_file = place.ca_file;
    auto made = TlsClientContext::create(options);
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  Result<http::ServerEndpoint> server = http::parse_server_url(url.substr(0, path), std::move(tls));
  if (!server) return Failure(server.error());
  http::HttpClient::Limits limits;
  limits.body_bytes = StoredKeySets::kMaxBytes;
  client_ = std::make_unique<http::HttpClient>(loop_, place.allowed_addresses ? allowed_ : resolver_,
                                               *std::move(server), limits);
  http::ClientRequest request;
  request.target = (url.compare(path, 1, "/") == 0 ? "" : "/") + url.substr(path);
  http::append_field(request.fields, "Accept", "application/jwk-set+json, application/json");
  http::append_field(request.fields, "User-Agent", make_user_agent("meridian-edge"));
  fetch_ = client_->send(std::move(request), [this](Result<http::ClientResponse> response) {
    on_fetch_done(key_set_from_response(std::move(response)));
    fetch_.reset();
  });
  return {};
}

void KeySourceWatcher::on_fetch_done(const Result<std::string>& text) {
  const std::shared_ptr<AuthKeySource> source = source_.lock();
  if (!source) return;
  source->apply_fetch_result(text, schedule_.may_keep_old_keys(loop_.now_ms()));
  schedule_.record_result(loop_.now_ms(), source->last_error().empty());
  if (text && source->last_error().empty()) save_keys_to_disk(*source, *text);
}

void KeySourceWatcher::restore_keys_from_disk(AuthKeySource& source) {
  const std::optional<StoredKeySets::StoredKeySet> stored = stored_.read(source.location(), loop_.wall_ms());
  if (stored && source.restore_stored_key_set(stored->text))
    schedule_.set_key_expiry(loop_.now_ms() + stored->left_ms);
}

void KeySourceWatcher::save_keys_to_disk(const AuthKeySource& source, const std::string& text) {
  if (source.version() == stored_version_ && loop_.now_ms() < store_again_ms_) return;
  stored_version_ = source.version();
  store_again_ms_ = loop_.now_ms() + kStoreKeySetAgainMs;
  if (const Result<void> written = stored_.write(source.location(), text, loop_.wall_ms()); !written)
    store_error_ =
        "cannot store the keys of " + source.location().name + " for a restart: " + written.error().context;
}

}  // namespace meridian::edge

#include "edge/access/key_watch.h"

#include <algorithm>
#include <utility>

#include "lib/base/version.h"

namespace meridian::edge {
namespace {

// An unchanged key set is stored so often, for its date.
constexpr std::int64_t kStoreKeySetAgainMs = 3'600'000;

Result<std::string> key_set_in(Result<http::ClientResponse> response) {
  if (!response) return Failure(response.error());
  if (response->status == 200) return std::move(response->body);
  return fail(ErrorCode::kInvalid, ErrorSource::kOrigin,
              "the answer has the status " + std::to_string(response->status));
}

}  // namespace

bool FetchSchedule::takes_turn(std::int64_t now_ms, bool is_wanted) {
  is_wanted_ = is_wanted_ || is_wanted;
  if (now_ms < next_ms_ && (!is_wanted_ || now_ms < next_wanted_ms_)) return false;
  if (std::exchange(is_wanted_, false)) next_wanted_ms_ = now_ms + kWantedEveryMs;
  return true;
}

void FetchSchedule::end(std::int64_t now_ms, bool has_succeeded) {
  next_ms_ = now_ms + (has_succeeded ? refresh_ms_ : std::min(pause_ms_, refresh_ms_));
  pause_ms_ = has_succeeded ? kFirstPauseMs : std::min(2 * pause_ms_, kWantedEveryMs);
  if (has_succeeded) keep_until_ms_ = now_ms + kKeepMs;
}

std::string KeyWatch::look() {
  const std::shared_ptr<KeySource> source = source_.lock();
  if (!source) return {};
  if (source->place().kind != KeySource::Kind::kUrl) {
    look_at_file(*source);
  } else if (!fetch_ && schedule_.takes_turn(loop_.now_ms(), source->take_want())) {
    if (const Result<void> begun = fetch(source->place()); !begun) take(Failure(begun.error()));
  }
  std::string problem = source->problem();
  if (!problem.empty())
    problem +=
        source->version() == 0 ? "; requests that need it get 503" : "; the keys fetched before stay in use";
  if (problem == said_) return std::exchange(unstored_, {});
  said_ = problem;
  return problem.empty() ? source->place().name + " is in use again" : "cannot use " + problem;
}

// htpasswd empties the file before it writes: a file is read only when it has stood still since the last
// look.
void KeyWatch::look_at_file(KeySource& source) {
  const FileStamp stamp = FileStamp::of(source.place().name);
  if (std::exchange(seen_, stamp) == stamp && (stamp != source.stamp() || source.version() == 0))
    source.read_file();
}

Result<void> KeyWatch::fetch(const KeySource::Place& place) {
  const std::string& url = place.name;
  const std::size_t path = std::min(url.find_first_of("/?", url.find("://") + 3), url.size());
  std::shared_ptr<TlsClientContext> tls;
  if (url.starts_with("https")) {
    TlsClientOptions options;
    options.ca_file = place.ca_file;
    auto made = TlsClientContext::create(options);
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  Result<http::ClientServer> server = http::parse_server(url.substr(0, path), std::move(tls));
  if (!server) return Failure(server.error());
  http::Client::Limits limits;
  limits.body_bytes = StoredKeySets::kMostBytes;
  client_ =
      std::make_unique<http::Client>(loop_, place.reach ? allowed_ : resolver_, *std::move(server), limits);
  http::ClientRequest request;
  request.target = (url.compare(path, 1, "/") == 0 ? "" : "/") + url.substr(path);
  http::append_field(request.fields, "Accept", "application/jwk-set+json, application/json");
  http::append_field(request.fields, "User-Agent", user_agent("meridian-edge"));
  fetch_ = client_->send(std::move(request), [this](Result<http::ClientResponse> response) {
    take(key_set_in(std::move(response)));
    fetch_.reset();
  });
  return {};
}

void KeyWatch::take(const Result<std::string>& text) {
  const std::shared_ptr<KeySource> source = source_.lock();
  if (!source) return;
  source->take_fetched(text, schedule_.may_keep(loop_.now_ms()));
  schedule_.end(loop_.now_ms(), source->problem().empty());
  if (text && source->problem().empty()) store(*source, *text);
}

void KeyWatch::restore(KeySource& source) {
  const std::optional<StoredKeySets::Stored> stored = stored_.read(source.place(), loop_.wall_ms());
  if (stored && source.restore(stored->text)) schedule_.keep_until(loop_.now_ms() + stored->left_ms);
}

void KeyWatch::store(const KeySource& source, const std::string& text) {
  if (source.version() == stored_version_ && loop_.now_ms() < store_again_ms_) return;
  stored_version_ = source.version();
  store_again_ms_ = loop_.now_ms() + kStoreKeySetAgainMs;
  if (const Result<void> written = stored_.write(source.place(), text, loop_.wall_ms()); !written)
    unstored_ =
        "cannot store the keys of " + source.place().name + " for a restart: " + written.error().context;
}

}  // namespace meridian::edge

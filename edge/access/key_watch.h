#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "edge/access/key_source.h"
#include "edge/access/stored_key_sets.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/probe/allowed_resolver.h"

namespace meridian::edge {

// When a key set is fetched. Times are those of a loop.
class KeyFetchSchedule {
 public:
  // Tokens with unknown keys cost the issuer one request in this time, however many come.
  static constexpr std::int64_t kMinRefetchIntervalMs = 60'000;
  // Keys outlast an outage of their issuer for so long. A key that was withdrawn must not count for ever.
  static constexpr std::int64_t kMaxKeyAgeMs = 86'400'000;

  explicit KeyFetchSchedule(std::int64_t refresh_ms) : refresh_ms_(refresh_ms) {}

  // Whether to begin a fetch now. `is_wanted`: a token has named an unknown key since the last call.
  bool should_fetch(std::int64_t now_ms, bool is_wanted);
  void record_result(std::int64_t now_ms, bool has_succeeded);
  // For keys that an earlier process has fetched.
  void set_key_expiry(std::int64_t end_ms) { keep_until_ms_ = end_ms; }
  bool may_keep_old_keys(std::int64_t now_ms) const { return now_ms < keep_until_ms_; }

 private:
  static constexpr std::int64_t kInitialBackoffMs = 1000;

  const std::int64_t refresh_ms_;
  std::int64_t next_ms_ = INT64_MIN;
  std::int64_t next_wanted_ms_ = INT64_MIN;
  std::int64_t keep_until_ms_ = INT64_MIN;
  std::int64_t backoff_ms_ = kInitialBackoffMs;  // after the next failure
  bool is_wanted_ = false;
};

// Keeps one source up to date. On a loop that may block for a file.
class KeySourceWatcher {
 public:
  KeySourceWatcher(EventLoop& loop, Resolver& resolver, const StoredKeySets& stored,
                   const std::shared_ptr<KeySource>& source)
      : loop_(loop),
        resolver_(resolver),
        stored_(stored),
        allowed_(resolver, source->location().allowed_addresses),
        source_(source),
        schedule_(source->location().refresh_ms) {
    if (source->location().kind == KeySource::Kind::kUrl) restore(*source);
  }

  // False: no site uses the source any more.
  bool is_in_use() const { return !source_.expired(); }
  // Reads or begins to fetch if that is due. Returns a message for operators; "": there is no news.
  std::string refresh_if_due();

 private:
  void reload_file_if_changed(KeySource& source);
  [[nodiscard]] Result<void> fetch(const KeySource::Location& place);
  void on_fetch_done(const Result<std::string>& text);
  void restore(KeySource& source);
  void store(const KeySource& source, const std::string& text);

  EventLoop& loop_;
  Resolver& resolver_;
  const StoredKeySets& stored_;
  probe::FilteringResolver allowed_;
  const std::weak_ptr<KeySource> source_;
  std::optional<FileStamp> seen_;
  KeyFetchSchedule schedule_;
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<Operation> fetch_;
  std::string logged_error_;
  std::uint64_t stored_version_ = 0;  // of the content that was stored last
  std::int64_t store_again_ms_ = 0;
  std::string store_error_;  // why storing has failed, until that is reported
};

}  // namespace meridian::edge

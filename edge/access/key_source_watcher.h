#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "edge/access/auth_key_source.h"
#include "edge/access/stored_key_sets.h"
#include "lib/base/logger.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/probe/filtering_resolver.h"

namespace meridian::edge {

// Decides when to fetch a key set. Times are on the event loop's clock.
class KeyFetchSchedule {
 public:
  // Minimum interval between fetches triggered by tokens with unknown keys.
  static constexpr std::int64_t kMinRefetchIntervalMs = 60'000;
  // How long keys stay valid while their issuer is unreachable. Bounded so that a revoked key eventually
  // expires.
  static constexpr std::int64_t kMaxKeyAgeMs = 86'400'000;

  explicit KeyFetchSchedule(std::int64_t refresh_ms) : refresh_ms_(refresh_ms) {}

  // Returns true if a fetch should start now. Set `is_wanted` to ask for an early fetch, because a token has
  // named an unknown key since the last call.
  bool should_fetch(std::int64_t now_ms, bool is_wanted);
  void record_result(std::int64_t now_ms, bool has_succeeded);
  // Sets the expiry of keys restored from an earlier process.
  void set_key_expiry(std::int64_t end_ms) { keep_until_ms_ = end_ms; }
  bool may_keep_old_keys(std::int64_t now_ms) const { return now_ms < keep_until_ms_; }

 private:
  static constexpr std::int64_t kInitialBackoffMs = 1000;

  const std::int64_t refresh_ms_;
  std::int64_t next_ms_ = INT64_MIN;
  std::int64_t next_wanted_ms_ = INT64_MIN;
  std::int64_t keep_until_ms_ = INT64_MIN;
  std::int64_t backoff_ms_ = kInitialBackoffMs;  // delay before the retry after the next failed fetch
  bool is_wanted_ = false;
};

// Keeps one key source up to date. Runs on an event loop that may block on file I/O.
class KeySourceWatcher {
 public:
  KeySourceWatcher(EventLoop& loop, Resolver& resolver, const StoredKeySets& stored,
                   const std::shared_ptr<AuthKeySource>& source)
      : loop_(loop),
        resolver_(resolver),
        stored_(stored),
        allowed_(resolver, source->location().allowed_addresses),
        source_(source),
        schedule_(source->location().refresh_ms) {
    if (source->location().kind == AuthKeySource::Kind::kUrl) restore_keys_from_disk(*source);
  }

  // Returns false if no site uses the source any more.
  bool is_in_use() const { return !source_.expired(); }
  // Rereads the file or starts a fetch, if due. Logs new errors and the recovery.
  void refresh_if_due(const Logger& logger);

 private:
  void reload_file_if_changed(AuthKeySource& source);
  [[nodiscard]] Result<void> start_key_fetch(const AuthKeySource::Location& place);
  void on_fetch_done(const Result<std::string>& text);
  void restore_keys_from_disk(AuthKeySource& source);
  void save_keys_to_disk(const AuthKeySource& source, const std::string& text);

  EventLoop& loop_;
  Resolver& resolver_;
  const StoredKeySets& stored_;
  probe::FilteringResolver allowed_;
  const std::weak_ptr<AuthKeySource> source_;
  std::optional<FileStatSnapshot> seen_;
  KeyFetchSchedule schedule_;
  std::unique_ptr<http::HttpClient> client_;
  std::unique_ptr<AsyncOperation> fetch_;
  std::string logged_error_;
  std::uint64_t stored_version_ = 0;  // version of the content last written to disk
  std::int64_t store_again_ms_ = 0;
  std::string store_error_;  // error message of a failed write to disk; cleared once it is logged
};

}  // namespace meridian::edge

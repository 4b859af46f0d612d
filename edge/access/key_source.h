#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/access/passwords.h"
#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/address_rules.h"
#include "lib/net/file_watch.h"
#include "lib/signing/key_file.h"

namespace meridian::edge {

// A file of keys or users, or a key set by URL, with what it holds now. Any thread.
class KeySource {
 public:
  enum class Kind : std::uint8_t { kKeyFile, kUserFile, kUrl };
  struct Location {
    Kind kind = Kind::kKeyFile;
    std::string name;  // path or URL
    // Settings for a URL.
    std::string ca_file = {};
    std::int64_t refresh_ms = 0;
    std::shared_ptr<const OutboundAddressRules> allowed_addresses = {};  // nullptr: any address
  };
  struct Content {
    std::uint64_t version = 0;  // no other content of any source has it
    std::string digest = {};    // of the text
    signing::Keys keys = {};
    HtpasswdUsers users = {};
  };
  static constexpr std::size_t kMaxFileBytes = 16 * 1024 * 1024;

  explicit KeySource(Location place) : location_(std::move(place)) {}

  const Location& location() const { return location_; }
  // The version of the content, without a lock; 0: there is none.
  std::uint64_t version() const { return version_.load(std::memory_order_relaxed); }
  // nullptr: there is none, and nobody has access.
  std::shared_ptr<const Content> content() const EXCLUDES(mutex_);
  // Why the last attempt to read has failed; "": it has not.
  std::string last_error() const EXCLUDES(mutex_);

  // A file that is missing or broken leaves no content. Blocks.
  void read_file() EXCLUDES(mutex_);
  // The stamp of the file when it was read.
  FileStamp stamp() const EXCLUDES(mutex_);
  // A fetch that has failed leaves the content as it is, if `may_keep`.
  void apply_fetch_result(const Result<std::string>& text, bool may_keep) EXCLUDES(mutex_);
  // Takes a key set that an earlier process has fetched. Returns false if the text is not a key set.
  bool restore(const std::string& text) EXCLUDES(mutex_);
  // Blocks until the source has been read or fetched once, with whatever result, or until `end`.
  void await_first_attempt(std::chrono::steady_clock::time_point end) const EXCLUDES(mutex_);

  // A token has named a key that the set lacks.
  void request_refresh() { refresh_requested_.store(true, std::memory_order_relaxed); }
  bool consume_refresh_request() { return refresh_requested_.exchange(false, std::memory_order_relaxed); }

 private:
  [[nodiscard]] Result<std::shared_ptr<const Content>> parse_content(const std::string& text) const;
  void update_content(const Result<std::string>& text, bool may_keep, const FileStamp& stamp)
      EXCLUDES(mutex_);

  const Location location_;
  std::atomic<std::uint64_t> version_{0};
  std::atomic<bool> refresh_requested_{false};
  // Guards the latest content. Held to copy or replace it; a request asks only for what it has to verify.
  mutable Mutex mutex_;
  std::shared_ptr<const Content> content_ GUARDED_BY(mutex_);
  std::string last_error_ GUARDED_BY(mutex_);
  FileStamp stamp_ GUARDED_BY(mutex_);
  bool was_attempted_ GUARDED_BY(mutex_) = false;
  mutable CondVar attempted_;
};

// The sources that sites use, each once. A new configuration gets those of the one before, so that a reload
// forgets neither fetched keys nor what was verified. Any thread.
class KeySourceRegistry {
 public:
  // A file must be valid when it is first named. A file that is in use and has become invalid does not block
  // other changes of the configuration.
  [[nodiscard]] Result<std::shared_ptr<KeySource>> open(const KeySource::Location& place) EXCLUDES(mutex_);
  // While this is on, open() takes a missing or broken file too. Requests that need the file get 503.
  void accept_bad_files(bool on) { accepts_bad_files_.store(on, std::memory_order_relaxed); }
  std::vector<std::shared_ptr<KeySource>> sources_in_use() EXCLUDES(mutex_);

 private:
  std::atomic<bool> accepts_bad_files_{false};
  // Guards the list of sources. Held to search and to add; files are read outside.
  Mutex mutex_;
  std::multimap<std::string, std::weak_ptr<KeySource>> sources_ GUARDED_BY(mutex_);  // by Place::name
};

}  // namespace meridian::edge

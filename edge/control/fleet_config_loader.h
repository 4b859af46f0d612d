#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/load/load_memory_guard.h"
#include "config/load/site_parse_cache.h"
#include "config/schema/edge_config.h"
#include "edge/control/fleet_config_tracker.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/base/mutex.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// The fleet configuration version that is active at this edge, for reports.
struct FleetConfigStatus {
  std::uint64_t version = 0;
  std::string digest;
  std::optional<wire::RejectedConfigVersion> refused;
};

// The slow part of a reload, done in advance.
struct PreparedConfig {
  std::shared_ptr<const DesiredFleetConfig> overlay;  // may be nullptr
  std::uint64_t read_number = 0;                      // counts the reads of the local file
  Result<config::EdgeConfig> local;
  // `local` merged with `overlay`, if there are both.
  std::optional<Result<config::EdgeConfig>> merged = {};
  std::vector<std::string> warnings = {};  // about `overlay`
  std::shared_ptr<const config::SiteParseCache::Pin> parsed_sites = {};
};

// Builds the configuration of an edge that follows a control plane, by combining its local file with the
// fleet configuration. The last valid version is persisted before it takes effect, so that the edge can start
// while the control plane is down. Main thread only, except for status() and prepare().
class FleetConfigLoader {
 public:
  using Load = std::function<Result<config::EdgeConfig>()>;
  // `own` is a callback that loads the edge's local configuration file.
  FleetConfigLoader(ssd::Disk& disk, Load own) : disk_(disk), load_local_(std::move(own)) {}

  // Limits the memory of all loads. Call this before the first one.
  void set_memory_check(config::LoadMemoryGuard::Check check) { memory_check_ = std::move(check); }
  // Treats the version that was restored at startup as rejected. Returns false if there is none.
  bool reject_stored_version(const Error& reason);
  // Reads the local file and merges `overlay`, which may be nullptr, into it. Thread-safe.
  PreparedConfig prepare(std::shared_ptr<const DesiredFleetConfig> overlay) EXCLUDES(read_mutex_);
  // Calls `reload`, in which the functions below use `prepared` instead of doing the same work again. They
  // ignore it if it is for another version, or if a later read of the local file has been used.
  void with_prepared(PreparedConfig prepared, const std::function<void()>& reload);
  // Returns the active version, or nullptr if there is none.
  const std::shared_ptr<const DesiredFleetConfig>& active_version() const { return current_; }

  // Returns the current configuration. The first call reads the last valid version from its file.
  [[nodiscard]] Result<config::EdgeConfig> load_effective_config();
  // Validates a new fleet configuration against the local file, persists it, and activates it by calling
  // `swap`. On failure, the previous version stays active.
  //
  // The access control rules of a rejected version take effect nevertheless, through load_effective_config().
  // Otherwise a path that this version protects would stay open.
  [[nodiscard]] Result<void> validate_and_activate(const std::shared_ptr<const DesiredFleetConfig>& overlay,
                                                   const std::function<Result<void>()>& swap)
      EXCLUDES(mutex_);
  // Adds the access control rules of the rejected fleet configuration to `to`, so that paths that it protects
  // do not stay open. Returns true if any rule was added.
  bool add_rejected_access_rules(config::EdgeConfig& to) const;
  // Returns true if the result of load_effective_config() must be applied even if its key or user files are
  // unreadable. Falling back to another configuration could leave protected paths open. Returns false while a
  // new version is being validated.
  bool must_accept_bad_key_files() const {
    return (current_ != nullptr || refused_ != nullptr) && !is_trying_;
  }
  // Returns true if the edge follows a control plane that has not sent any configuration yet.
  bool is_awaiting_first_config() const { return is_awaiting_first_config_; }
  // Returns the active and rejected versions. Thread-safe.
  FleetConfigStatus status() const EXCLUDES(mutex_);

 private:
  [[nodiscard]] Result<config::EdgeConfig> merge_with_local_config(
      const config::EdgeConfig& own, const DesiredFleetConfig& overlay,
      std::vector<std::string>* warnings = nullptr) const;
  PreparedConfig take_prepared(const std::shared_ptr<const DesiredFleetConfig>& overlay);
  void restore_from_disk(const config::EdgeConfig& own);
  [[nodiscard]] Result<void> try_activate_version(const std::shared_ptr<const DesiredFleetConfig>& overlay,
                                                  const std::function<Result<void>()>& swap);
  std::shared_ptr<const DesiredFleetConfig> read_overlay_file(const std::string& path);
  [[nodiscard]] Result<void> write_overlay_file(const std::string& path, const DesiredFleetConfig* overlay);
  void publish_status(std::optional<wire::RejectedConfigVersion> refused) EXCLUDES(mutex_);

  ssd::Disk& disk_;
  config::LoadMemoryGuard::Check memory_check_;
  // Serializes the calls of `load_local_`, and is held for their duration.
  Mutex read_mutex_;
  const Load load_local_;
  std::uint64_t reads_ GUARDED_BY(read_mutex_) = 0;
  std::uint64_t last_used_read_ = 0;
  std::optional<PreparedConfig> prepared_;
  std::string path_;  // file that stores the last valid fleet configuration; empty until the first load
  std::string refused_path_;
  bool was_read_ = false;
  bool is_trying_ = false;  // a new version is being validated
  bool is_awaiting_first_config_ = false;
  std::shared_ptr<const DesiredFleetConfig> current_;
  // The next version shares the rules of these sites, so a large site does not make the changes of others
  // costly.
  std::shared_ptr<const config::SiteParseCache::Pin> current_sites_;
  // The version rejected since the last successful apply, if any.
  std::shared_ptr<const DesiredFleetConfig> refused_;
  // Guards the active version's status, which reports read. Held while it is copied.
  mutable Mutex mutex_;
  FleetConfigStatus status_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "config/edge_config.h"
#include "edge/control/fleet_follower.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/base/mutex.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// The fleet's configuration that is in force at this edge, for reports.
struct FleetConfigStatus {
  std::uint64_t version = 0;
  std::string digest;
  std::optional<wire::RefusedConfig> refused;
};

// Creates the configuration of an edge that follows a control plane: the edge's own file, combined with the
// configuration that the fleet shares. The last valid version is stored in a file before it takes effect, so
// that the edge can start with it while no control plane answers. On the main thread, except for status().
class FleetConfigLoader {
 public:
  using Load = std::function<Result<config::EdgeConfig>()>;
  // `own` reads the edge's own file.
  FleetConfigLoader(ssd::Disk& disk, Load own) : disk_(disk), load_local_(std::move(own)) {}

  // Returns the current configuration. The first call reads the last valid version from its file.
  [[nodiscard]] Result<config::EdgeConfig> load();
  // Makes a new version the one that load() uses: checks it together with the edge's own file, and stores it.
  // Then `swap` puts it in force. If this version is refused, or `swap` fails, the version before stays, and
  // load() adds the requirements of the refused one to it: a path that the operator has protected never stays
  // open.
  [[nodiscard]] Result<void> apply(const std::shared_ptr<const FleetConfigOverlay>& overlay,
                                   const std::function<Result<void>()>& swap) EXCLUDES(mutex_);
  // Adds these requirements to a configuration that was loaded before. Returns whether it lacked any.
  bool add_refused_requirements(config::EdgeConfig& to) const;
  // Whether what load() returns must take effect even if its keys or users cannot be read: there is nothing
  // safe to return to.
  bool must_apply_config() const { return (current_ != nullptr || refused_ != nullptr) && !is_trying_; }
  // Whether the edge follows a control plane that has not sent any configuration yet.
  bool awaits_first_config() const { return awaits_first_config_; }
  // Any thread.
  FleetConfigStatus status() const EXCLUDES(mutex_);

 private:
  [[nodiscard]] Result<config::EdgeConfig> merge_with_local(
      const config::EdgeConfig& own, const FleetConfigOverlay& overlay,
      std::vector<std::string>* warnings = nullptr) const;
  void restore_from_disk(const config::EdgeConfig& own);
  [[nodiscard]] Result<void> try_version(const std::shared_ptr<const FleetConfigOverlay>& overlay,
                                         const std::function<Result<void>()>& swap);
  std::shared_ptr<const FleetConfigOverlay> read_overlay_file(const std::string& path);
  [[nodiscard]] Result<void> write_overlay_file(const std::string& path, const FleetConfigOverlay* overlay);
  void publish_status(std::optional<wire::RefusedConfig> refused) EXCLUDES(mutex_);

  ssd::Disk& disk_;
  const Load load_local_;
  std::string path_;  // of the last good version; empty: not known yet
  std::string refused_path_;
  bool was_read_ = false;
  bool is_trying_ = false;  // another document than the one in force
  bool awaits_first_config_ = false;
  std::shared_ptr<const FleetConfigOverlay> current_;
  std::shared_ptr<const FleetConfigOverlay> refused_;  // since the last version took effect
  // Guards the version in force, which reports read. Held while it is copied.
  mutable Mutex mutex_;
  FleetConfigStatus status_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

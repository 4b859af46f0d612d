#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "edge/control/fleet_config_loader.h"
#include "edge/control/secret_stream_client.h"
#include "lib/base/cancellation.h"

namespace meridian::edge {

// Puts the fleet's secrets into effect on an edge that has joined. A changed secret is written to its file
// and followed by a reload, unless its value is unfit for the active configuration. If the reload fails, the
// file gets its old value back, so that the edge can always start from its folder. Main thread only.
class SecretUpdater {
 public:
  struct Dependencies {
    EventLoop& loop;
    const FleetConfigLoader& fleet_config;
    ControlNodeClients::Options nodes;  // with the edge's certificate
    std::function<bool()> is_draining;
    std::function<Result<std::string>()> reload;
    // Tries the desired version of the fleet configuration again.
    std::function<void()> apply_fleet_config;
    Logger logger;
  };
  // `config` must have `control`. `is_upgrade` is true if the previous process still writes to the folder.
  SecretUpdater(const config::EdgeConfig& config, bool is_upgrade, Dependencies parts);

  // Returns false if `version` should wait, because it has overtaken the secrets on their separate stream.
  // `apply_fleet_config` is then called when they have arrived, or after kMaxWaitMs. Opens the stream at the
  // first version that may need it.
  bool is_ready_for(const wire::FleetConfigVersion& version);
  // Applies the received secrets that are not in effect. Call when the configuration has changed.
  void apply_pending_changes();
  // Returns the secrets whose new value is not in effect, each with the reason.
  const std::map<std::string, std::string>& refused_changes() const { return refused_; }

 private:
  static constexpr std::int64_t kMaxWaitMs = 5000;
  // If changes fail together, at most this many are tried alone.
  static constexpr std::size_t kMaxSingleTries = 8;

  void start_stream();
  void on_received(ReceivedSecrets received);
  void end_wait();
  // Applies as many of the changes as possible, and adds the others to `refused_`.
  void apply_changes(std::vector<std::string> names);
  // Moves each name whose received value is unfit for the active version from `names` to `refused_`.
  void refuse_unfit_values(std::vector<std::string>& names);
  // Gives the named secrets their received values, or removes them. On failure, nothing changes.
  [[nodiscard]] Result<void> try_changes(const std::vector<std::string>& names);
  [[nodiscard]] Result<void> store(const std::string& name, const SecretValues& values) const;

  const Dependencies deps_;
  const config::ControlLinkConfig link_;
  const SecretFolder folder_;
  SecretValues applied_;
  std::shared_ptr<const SecretValues> received_;
  std::map<std::string, std::string> refused_;
  bool must_reload_;                   // the folder may have changed since the configuration was loaded
  std::uint64_t covered_version_ = 0;  // see ReceivedSecrets::config_version
  std::uint64_t awaited_version_ = 0;  // the last version that had to wait
  Timer wait_;
  CancellationSource cancellation_;
  std::unique_ptr<SecretStreamClient> stream_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/api/configuration/config_change.h"
#include "control-plane/api/configuration/older_nodes.h"
#include "control-plane/api/recovery/held_states.h"
#include "control-plane/api/server/api_request.h"
#include "control-plane/api/server/work_queue.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/secret_cipher.h"
#include "control-plane/leader/rollout_controller.h"
#include "lib/net/address_rules.h"

namespace meridian::control {

// API routes for the fleet configuration: its versions and their rollout.
class ConfigRoutes final : public RouteHandler {
 public:
  using OldestNode = std::function<std::optional<OutdatedControlNodeReport>()>;
  using HostList = std::function<std::vector<std::string>()>;
  struct Dependencies {
    ClusterLog& log;
    RolloutController& rollout;
    BlockingThread* thread = nullptr;  // runs long computations; if nullptr, they run on the event loop

    // Restricts the IP addresses that a configuration may use for origins; nullptr allows any.
    std::shared_ptr<const OutboundAddressRules> origins = nullptr;
    // Callback that returns the control node with the oldest release, as reported by edges. The callback
    // itself is nullptr if this node receives no edge reports.
    OldestNode oldest_node = nullptr;
    // Returns the hosts with recent traffic; nullptr if this node receives no edge reports.
    HostList requested_hosts = nullptr;
    bool has_default_health = false;       // see add_default_health()
    const SecretCipher* cipher = nullptr;  // nullptr if this node has no TLS or no cluster key
    // Like `thread`, for plans. Any viewer can ask for one, which must delay no other computation.
    BlockingThread* plan_thread = nullptr;
    HeldStates* held = nullptr;
  };
  // `max_checks` limits each of the two validation queues, for apply and for plan requests.
  ConfigRoutes(const Dependencies& parts, std::size_t max_checks)
      : parts_(parts), checks_(max_checks), plans_(max_checks) {}

  void handle(RouteId route, const ApiRequest& request) override;
  std::uint64_t rejected_validation_count() const {
    return checks_.rejected_count() + plans_.rejected_count();
  }

 private:
  // Predicate for a repeated idempotency key: returns true if the existing configuration version matches the
  // request.
  using MatchesRequest = std::function<bool(const ConfigVersion&)>;
  // A version whose secrets are fit, as they were at a log entry.
  struct CheckedSecrets {
    std::uint64_t version = 0;
    std::uint64_t secrets_seq = 0;
    bool operator==(const CheckedSecrets&) const = default;
  };

  void get_current_config(const ApiRequest& request);
  void list_config_versions(const ApiRequest& request);
  void get_config_version(const ApiRequest& request);
  void preview_config_rollout(const ApiRequest& request);
  void apply_config(const ApiRequest& request);
  void apply_validated_config(const ApiRequest& request, ValidatedConfig wanted);
  void roll_back_config(const ApiRequest& request, CheckedSecrets checked);
  // Checks in the background, and then starts the rollback again.
  void check_secrets_for_rollback(const ApiRequest& request, CheckedSecrets subject);
  void append_config_version(const ApiRequest& request, const LogCommand& like, wire::ConfigLogEntry entry,
                             const MatchesRequest& is_wanted);
  void halt_or_resume_rollout(const ApiRequest& request, wire::RolloutStep step);

  const Dependencies parts_;
  WorkQueue checks_;
  // Queue for plan (dry-run) requests. It is separate, so that they do not delay requests that apply a
  // configuration.
  WorkQueue plans_;
};

}  // namespace meridian::control

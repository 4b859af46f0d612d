#pragma once

#include <functional>
#include <memory>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/secret_cipher.h"
#include "lib/acme/settings.h"

namespace meridian::control {

// Supplies the ACME settings with the external account keys that are secrets of the fleet, again whenever one
// of them changes. Runs on the log's event loop.
class AcmeSecretResolver final : private LogObserver {
 public:
  using Settings = std::shared_ptr<const acme::AcmeSettings>;
  AcmeSecretResolver(ClusterLog& log, const SecretCipher& cipher, std::function<void(Settings)> on_resolved);
  ~AcmeSecretResolver();
  AcmeSecretResolver(const AcmeSecretResolver&) = delete;
  AcmeSecretResolver& operator=(const AcmeSecretResolver&) = delete;

  // `settings` is nullptr if the fleet configuration has no `acme`.
  void set_settings(Settings settings);

 private:
  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry>) override {
    on_state_reloaded(state);
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override;
  std::vector<acme::CaSettings> resolve_cas(const SecretState& secrets) const;
  void publish(std::vector<acme::CaSettings> cas);

  ClusterLog& log_;
  const SecretCipher& cipher_;
  const std::function<void(Settings)> on_resolved_;
  Settings settings_;
  std::uint64_t secrets_seq_ = 0;
};

}  // namespace meridian::control

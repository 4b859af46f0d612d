#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <unordered_map>

#include "control-plane/api/recovery/log_history.h"
#include "control-plane/api/server/api_request.h"
#include "control-plane/cluster/secret_cipher.h"
#include "lib/base/logger.h"

namespace meridian::control {

// Streams the decrypted secrets to edges (lib/wire/secret.h). Values leave a node only here, and only to an
// edge that shows its certificate. Runs on the log's event loop.
class SecretStreams final : private LogObserver {
 public:
  SecretStreams(EventLoop& loop, ClusterLog& log, const LogHistory& history, std::int64_t heartbeat_ms,
                Logger logger);
  ~SecretStreams();
  SecretStreams(const SecretStreams&) = delete;
  SecretStreams& operator=(const SecretStreams&) = delete;

  // `cipher` must outlive this object.
  void open_stream(const ApiRequest& request, const SecretCipher& cipher);
  void end_all_streams();

 private:
  struct Subscriber {
    std::shared_ptr<ApiCall> call;
    EdgePrincipal edge;
    const SecretCipher* cipher = nullptr;
    std::uint64_t sent_seq = 0;  // all secrets up to this log entry have been sent
    // The SecretState::last_change_seq() and the configuration version of the last "current" event.
    std::optional<std::uint64_t> current_seq = {};
    std::optional<std::uint64_t> current_version = {};
  };
  void on_entries_applied(const std::shared_ptr<const ClusterState>&,
                          std::span<const LogEntry> entries) override;
  void on_state_reloaded(const std::shared_ptr<const ClusterState>&) override;
  // Returns false if the stream must end.
  [[nodiscard]] bool send_pending_events(Subscriber& subscriber);
  void update_all_subscribers();
  void send_heartbeats();
  void end_stream(ApiCall* call);

  EventLoop& loop_;
  ClusterLog& log_;
  const LogHistory& history_;
  const std::int64_t heartbeat_ms_;
  const Logger logger_;
  std::string logged_error_;
  std::unordered_map<ApiCall*, Subscriber> subscribers_;
  DeferredCall update_soon_;
  Timer heartbeat_;
};

}  // namespace meridian::control

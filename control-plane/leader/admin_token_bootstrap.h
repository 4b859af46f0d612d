#pragma once

#include <optional>
#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"

namespace meridian::control {

// Creates the first admin token if the log has none. The leader writes the token to a file readable only by
// its owner and then appends it to the log, retrying until that succeeds. The plaintext token is stored
// nowhere else. Runs on the log's event loop.
class AdminTokenBootstrap final : private LogObserver {
 public:
  // Delay between attempts.
  static constexpr std::int64_t kRetryMs = 1000;

  // If the operator has chosen the token, `token_file` holds it already and is not written.
  AdminTokenBootstrap(EventLoop& loop, ClusterLog& log, LeaderElection& leadership, std::string token_file,
                      const std::optional<ApiTokenWithSecret>& chosen = std::nullopt);
  ~AdminTokenBootstrap();
  AdminTokenBootstrap(const AdminTokenBootstrap&) = delete;
  AdminTokenBootstrap& operator=(const AdminTokenBootstrap&) = delete;

 private:
  void on_entries_applied(const std::shared_ptr<const ClusterState>&, std::span<const LogEntry>) override {
    create_token_if_needed();
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>&) override { create_token_if_needed(); }
  void create_token_if_needed();
  [[nodiscard]] Result<void> write_token_file() const;
  void schedule_retry(const std::string& why);

  ClusterLog& log_;
  LeaderElection& leadership_;
  const std::string token_file_;
  // The admin token to create. All attempts use the same token, because an attempt whose response was lost
  // may have succeeded.
  const ApiTokenWithSecret new_token_;
  const bool is_chosen_;
  bool running_ = false;
  bool has_logged_error_ = false;
  Timer retry_;
};

}  // namespace meridian::control

#pragma once

#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leadership.h"

namespace meridian::control {

// Makes the first administrator's token when the log has none. The leader writes the text to a file that only
// its owner can read, and then appends the token to the log; it tries again until that has worked. The text
// goes nowhere else. On the log's loop.
class AdminTokenBootstrap final : private LogObserver {
 public:
  // Between two attempts.
  static constexpr std::int64_t kRetryMs = 1000;

  AdminTokenBootstrap(EventLoop& loop, ClusterLog& log, LeaderElection& leadership, std::string token_file);
  ~AdminTokenBootstrap();
  AdminTokenBootstrap(const AdminTokenBootstrap&) = delete;
  AdminTokenBootstrap& operator=(const AdminTokenBootstrap&) = delete;

 private:
  void on_entries(const std::shared_ptr<const ClusterState>&, std::span<const LogEntry>) override {
    create_token_if_needed();
  }
  void on_reset(const std::shared_ptr<const ClusterState>&) override { create_token_if_needed(); }
  void create_token_if_needed();
  void schedule_retry(const std::string& why);

  ClusterLog& log_;
  LeaderElection& leadership_;
  const std::string token_file_;
  // Every attempt uses the same token, because an attempt whose answer was lost may have worked.
  const NewToken new_token_;
  bool running_ = false;
  bool has_logged_error_ = false;
  Timer retry_;
};

}  // namespace meridian::control

#include "control-plane/leader/admin_token_bootstrap.h"

#include <utility>

#include "lib/base/bounded_file.h"
#include "lib/base/logger.h"
#include "lib/base/private_file.h"

namespace meridian::control {

AdminTokenBootstrap::AdminTokenBootstrap(EventLoop& loop, ClusterLog& log, LeaderElection& leadership,
                                         std::string token_file,
                                         const std::optional<ApiTokenWithSecret>& chosen)
    : log_(log),
      leadership_(leadership),
      token_file_(std::move(token_file)),
      new_token_(chosen ? *chosen : make_api_token("first-admin", TokenRole::kAdmin, {})),
      is_chosen_(chosen.has_value()),
      retry_(loop, [this] { create_token_if_needed(); }) {
  log_.add_observer(*this);
}

AdminTokenBootstrap::~AdminTokenBootstrap() { log_.remove_observer(*this); }

// The file may hold the only copy of a token that the restore of a lost log makes valid again.
Result<void> AdminTokenBootstrap::write_token_file() const {
  const std::string earlier = read_first_line(token_file_).value_or("");
  if (!earlier.empty() && earlier != new_token_.text) {
    if (Result<void> kept = write_private_file(token_file_ + ".old", earlier + "\n"); !kept) return kept;
    process_logger().warning(
        "the log has no administrator, although this node has made one before. If the log was lost, stop the "
        "nodes and restore it; the earlier token is in " +
        token_file_ + ".old");
  }
  return write_private_file(token_file_, new_token_.text + "\n");
}

void AdminTokenBootstrap::create_token_if_needed() {
  const bool is_due = leadership_.is_leader() && log_.state()->leader_epoch() == leadership_.epoch() &&
                      !log_.state()->has_admin_token() && !running_ && !retry_.is_armed();
  if (!is_due) return;
  const Result<void> written = is_chosen_ ? Result<void>() : write_token_file();
  if (!written) return schedule_retry(written.error().context);
  running_ = true;
  LogCommand command;
  command.kind = "token";
  command.payload = serialize(new_token_.token);
  command.author = log_.local_node_name();
  command.key = "first-admin:" + new_token_.token.id;
  command.epoch = leadership_.epoch();
  log_.append(std::move(command), [this](const Result<AppendReceipt>& receipt) {
    running_ = false;
    // Keep the token file, because the append may have succeeded despite the error.
    if (!receipt) return schedule_retry(receipt.error().context);
    process_logger().info("the first administrator's token is in " + std::string(token_file_));
  });
}

void AdminTokenBootstrap::schedule_retry(const std::string& why) {
  // Retry by timer: without a token no client can send a command, so no log entry would trigger a retry.
  retry_.arm(kRetryMs);
  if (!std::exchange(has_logged_error_, true))
    process_logger().error("cannot make the first administrator's token, and keeps trying: " + why);
}

}  // namespace meridian::control

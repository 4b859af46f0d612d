#include "control-plane/admin_recovery.h"

#include <unistd.h>

#include "lib/base/bounded_file.h"
#include "lib/base/logger.h"
#include "lib/base/private_file.h"

namespace meridian::control {
namespace {

constexpr const char* kAdminRequestFile = "/admin.request";
constexpr const char* kAdminTokenFile = "/admin.token";

}  // namespace

Result<std::string> request_admin_token(const config::ControlConfig& config) {
  if (auto written = write_private_file(config.data_folder + kAdminRequestFile, ""); !written)
    return Failure(written.error());
  return "the node puts a valid administrator's token into " + config.data_folder + kAdminTokenFile +
         " within a second, or when it starts";
}

AdminRecovery::AdminRecovery(EventLoop& loop, ClusterLog& log, ClusterCa* ca,
                             const config::ControlConfig& config)
    : log_(log),
      ca_(ca),
      request_file_(config.data_folder + kAdminRequestFile),
      token_file_(config.data_folder + kAdminTokenFile),
      timer_(loop, [this] { poll(); }) {
  timer_.arm(1);
}

bool AdminRecovery::is_requested() const { return ::access(request_file_.c_str(), F_OK) == 0; }

bool AdminRecovery::has_valid_token_file() const {
  const std::string text = read_first_line(token_file_).value_or("");
  const ApiToken* const token = log_.state()->find_api_token(extract_token_id(text));
  return token != nullptr && token->is_permanent_admin() && verify_token_secret(*token, text);
}

void AdminRecovery::poll() {
  constexpr std::int64_t kIdleMs = 500, kBusyMs = 50;
  if (!is_requested()) return timer_.arm(kIdleMs);
  timer_.arm(kBusyMs);
  // AdminTokenBootstrap makes the first token of a new log.
  if (is_appending_ || !log_.is_up_to_date() || !log_.state()->has_admin_token()) return;
  if (has_valid_token_file()) return end_request();
  const Membership& members = log_.state()->membership();
  if (members.signing_ca() == nullptr || (ca_ != nullptr && ca_->can_sign(members))) return append_token();
  process_logger().error("cannot make a new administrator: this node needs `tls` and the log's cluster key");
  end_request();
}

void AdminRecovery::append_token() {
  if (!token_) {
    token_ = make_api_token("recovered-admin-", TokenRole::kAdmin, {});
    token_->token.name += token_->token.id.substr(0, 6);
  }
  is_appending_ = true;
  log_.append({"token", serialize(token_->token), log_.local_node_name(), "", token_->token.name},
              [this](const Result<AppendReceipt>& receipt) {
                is_appending_ = false;
                if (!receipt && receipt.error().code == ErrorCode::kUnavailable) return;
                const Result<void> written =
                    receipt ? write_private_file(token_file_, token_->text + "\n") : Failure(receipt.error());
                if (written)
                  process_logger().warning("the token of the new administrator " + token_->token.name +
                                           " is in " + token_file_);
                else
                  process_logger().error("cannot make a new administrator: " + written.error().context);
                end_request();
              });
}

void AdminRecovery::end_request() {
  token_.reset();
  // A request that cannot be removed must not add a token at every poll.
  if (::unlink(request_file_.c_str()) != 0 && is_requested()) timer_.cancel();
}

}  // namespace meridian::control

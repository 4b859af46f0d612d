#include "control-plane/node_tls_identity.h"

#include <algorithm>
#include <utility>

#include "lib/base/logger.h"
#include "lib/base/private_file.h"

namespace meridian::control {
namespace {

constexpr std::int64_t kMinRenewalPauseMs = 1000;
// Check at least this often, because the wall clock may jump.
constexpr std::int64_t kMaxRenewalPauseMs = 60'000;

}  // namespace

NodeTlsIdentity::NodeTlsIdentity(EventLoop& loop, ClusterLog& log, std::shared_ptr<TlsServerContext> context,
                                 const TlsServerOptions& given, std::string ca_file,
                                 std::optional<ClusterCertOptions> own)
    : loop_(loop),
      log_(log),
      context_(std::move(context)),
      given_(given),
      ca_file_(std::move(ca_file)),
      own_(std::move(own)),
      timer_(loop, [this] { refresh_certificates(); }) {
  log_.add_observer(*this);
}

NodeTlsIdentity::~NodeTlsIdentity() { log_.remove_observer(*this); }

Result<void> NodeTlsIdentity::issue_certificate(const Membership& members, TlsServerOptions& to) {
  Result<std::string> key = make_private_key();
  if (!key) return Failure(key.error());
  const Result<std::string> request = make_csr(*key, "node");
  if (!request) return Failure(request.error());
  const std::int64_t now_ms = loop_.wall_ms();
  const auto issued = own_->ca.issue_node_certificate(members, log_.local_node_name(), own_->names, *request,
                                                      now_ms, own_->life_ms);
  if (!issued) return Failure(issued.error());
  to.certificate_pem = issued->chain;
  to.key_pem = *std::move(key);
  signed_ms_ = now_ms;
  renew_ms_ = now_ms + (issued->until_ms - now_ms) * 2 / 3;
  return {};
}

void NodeTlsIdentity::refresh_certificates() {
  const Membership& members = log_.state()->membership();
  std::string trusted = members.trusted_ca_pem();
  // Also renew the certificate if its issue time is in the future: the clock was wrong, and peers may not
  // accept it yet.
  const std::int64_t now_ms = loop_.wall_ms();
  const bool is_due = own_ && (now_ms >= renew_ms_ || now_ms < signed_ms_);
  if (trusted.empty()) return;
  if (trusted == trusted_ && !is_due) {
    if (own_) schedule_refresh(renew_ms_ - now_ms);
    return;
  }
  has_settled_ = true;
  TlsServerOptions options = given_;
  options.client_ca_pem = trusted;
  options.allow_unverified_clients = true;
  Result<void> done;
  if (own_) done = issue_certificate(members, options);
  if (done) done = context_->replace_options(options);
  if (done && trusted != trusted_) {
    trusted_ = std::move(trusted);
    if (const auto written = write_private_file(ca_file_, trusted_); !written)
      process_logger().error(written.error().context);
    process_logger().info("the cluster's authority is " + format_ca_fingerprint(*members.signing_ca()) +
                          "; its certificate is in " + std::string(ca_file_));
  }
  if (!done) {
    process_logger().error("cannot renew the listener's certificate, so the old one stays in use: " +
                           done.error().context);
  }
  if (own_ || !done) schedule_refresh(done ? renew_ms_ - loop_.wall_ms() : kMinRenewalPauseMs * 10);
}

void NodeTlsIdentity::schedule_refresh(std::int64_t pause_ms) {
  timer_.arm(std::clamp(pause_ms, kMinRenewalPauseMs, kMaxRenewalPauseMs));
}

}  // namespace meridian::control

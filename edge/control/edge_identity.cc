#include "edge/control/edge_identity.h"

#include <sys/stat.h>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/backoff.h"
#include "lib/base/bounded_file.h"
#include "lib/base/private_file.h"
#include "lib/http/fields/date.h"
#include "lib/net/x509/certificates.h"
#include "lib/wire/json.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kResponseTimeoutMs = 15'000;

Failure operator_error(std::string message) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(message));
}

// Returns the file's modification time in Unix milliseconds, or 0 if it does not exist.
std::int64_t file_mtime_ms(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return 0;
  return static_cast<std::int64_t>(info.st_mtim.tv_sec) * 1000 + info.st_mtim.tv_nsec / 1'000'000;
}

// Returns the error description from a node's response.
std::string error_detail(const http::ClientResponse& response) {
  const Result<wire::Json> json = wire::Json::parse(response.body);
  const wire::Json* const detail = json ? json->find("detail") : nullptr;
  return detail != nullptr && detail->is_kind(wire::Json::Kind::kString)
             ? detail->text()
             : "the node answered with status " + std::to_string(response.status);
}

}  // namespace

EdgeIdentity::EdgeIdentity(EventLoop& loop, Resolver& resolver, Options options, Callbacks listener)
    : loop_(loop),
      resolver_(resolver),
      options_(std::move(options)),
      listener_(std::move(listener)),
      paths_(options_.folder),
      timer_(loop, [this] { on_timer(); }) {}

Result<std::unique_ptr<EdgeIdentity>> EdgeIdentity::load_from_disk(EventLoop& loop, Resolver& resolver,
                                                                   Options options, Callbacks listener) {
  if (options.nodes->in_use().empty())
    return operator_error("control.servers is empty, so the edge cannot join");
  std::unique_ptr<EdgeIdentity> identity(
      new EdgeIdentity(loop, resolver, std::move(options), std::move(listener)));
  if (const auto read = identity->load_files(); !read) return Failure(read.error());
  return identity;
}

Result<void> EdgeIdentity::load_files() {
  const auto identity = read_private_file(paths_.identity);
  if (!identity) return Failure(identity.error());
  const auto authority = read_private_file(paths_.ca_bundle);
  if (!authority) return Failure(authority.error());
  identity_ = peer_identity_pem_ = identity->value_or("");
  trusted_cas_pem_ = authority->value_or("");
  obtained_at_ms_ = file_mtime_ms(paths_.identity);
  if (!identity_.empty()) {
    const auto info = read_certificate(identity_);
    if (!info) return operator_error(paths_.identity + ": " + info.error().context);
    name_ = info->common_name;
    expires_at_ms_ = info->not_after_ms;
  }
  was_joined_ = has_joined();
  return update_tls_context();
}

// Applies the current certificate and CAs to the TLS context.
Result<void> EdgeIdentity::update_tls_context() {
  TlsClientOptions options;
  options.ca_file = options_.ca_file;
  options.ca_pem = trusted_cas_pem_;
  // Also trust the token's CA fingerprint, because an edge that was offline for long may have missed a CA
  // rotation.
  options.pin = pin_;
  options.tolerates_slow_clock = true;
  if (has_joined()) options.certificate_pem = options.key_pem = identity_;
  if (tls_ != nullptr) return tls_->replace_options(options);
  auto made = TlsClientContext::create(options);
  if (!made) return Failure(made.error());
  tls_ = *std::move(made);
  return {};
}

Result<void> EdgeIdentity::set_trusted_cas(const std::string& ca_bundle_pem) {
  if (ca_bundle_pem == trusted_cas_pem_) return {};
  if (const auto split = split_certificates(ca_bundle_pem); !split) return Failure(split.error());
  if (auto written = write_private_file(paths_.ca_bundle, ca_bundle_pem); !written) return written;
  trusted_cas_pem_ = ca_bundle_pem;
  if (auto used = update_tls_context(); !used) return used;
  listener_.peer_identity_changed();
  return {};
}

void EdgeIdentity::start() { arm_timer(has_joined() ? ms_until_renewal() : 0); }

std::int64_t EdgeIdentity::ms_until_renewal() const {
  // Clamp the time at which the certificate was obtained, in case the clock has been set back since.
  const std::int64_t since_ms = std::min(obtained_at_ms_, loop_.wall_ms());
  return std::max<std::int64_t>(since_ms + (expires_at_ms_ - since_ms) * 2 / 3 - loop_.wall_ms(), 0);
}

std::int64_t EdgeIdentity::ms_until_peer_cert_rollover() const {
  return peer_identity_pem_ == identity_ ? INT64_MAX
                                         : std::max<std::int64_t>(peer_rollover_ms_ - loop_.wall_ms(), 0);
}

void EdgeIdentity::on_certificate_rejected() {
  if (!has_joined() || operation_ != nullptr) return;
  const std::string token = join_token();
  if (token.empty()) return;
  // Retry an already used join token at most once per kUsedTokenPauseMs. The retry can succeed only if the
  // control plane's log was restored from a backup that predates the token's use.
  if (token == used_token_ && !token.starts_with(wire::kReusableTokenPrefix)) {
    if (loop_.clock().mono_ms() - used_ms_ < kUsedTokenPauseMs) return;
    used_ms_ = loop_.clock().mono_ms();
  }
  is_refused_ = true;
  arm_timer(0);
}

// Arms the timer for at most a minute, because the wall clock may change.
void EdgeIdentity::arm_timer(std::int64_t pause_ms) { timer_.arm(std::min<std::int64_t>(pause_ms, 60'000)); }

void EdgeIdentity::on_timer() {
  if (ms_until_peer_cert_rollover() == 0) {
    peer_identity_pem_ = identity_;
    listener_.peer_identity_changed();
  }
  // Update the TLS context if the certificate's validity has changed, through expiry or a clock correction.
  if (was_joined_ != has_joined()) {
    was_joined_ = has_joined();
    if (const auto used = update_tls_context(); !used) return report_error_and_retry(used.error().context);
    if (was_joined_) listener_.changed();
  }
  report_certificate_expiry();
  const bool renews = has_joined() && !std::exchange(is_refused_, false);
  if (renews && ms_until_renewal() > 0)
    return arm_timer(std::min(ms_until_renewal(), ms_until_peer_cert_rollover()));
  if (const auto asked = request_certificate(renews); !asked) report_error_and_retry(asked.error().context);
}

void EdgeIdentity::report_certificate_expiry() {
  const bool is_expired = !name_.empty() && !has_joined();
  if (std::exchange(has_reported_expiry_, is_expired) || !is_expired) return;
  std::string date(http::kHttpDateBytes, '\0');
  http::format_http_date(expires_at_ms_ / 1000, date.data());
  listener_.on_error("the certificate of this edge has expired, on " + date +
                     ", as no node renewed it in time. The edge keeps serving, but gets no purges and "
                     "configurations any more. Run `meridian edge token " +
                     name_ + "` and put the new token into the file control.join_token");
}

void EdgeIdentity::report_error_and_retry(const std::string& message) {
  ++failures_;
  // If the edge still has a valid certificate, an attempt to rejoin has failed. Stop trusting the CA whose
  // fingerprint came with the join token.
  if (has_joined() && !pin_.empty()) {
    pin_.clear();
    if (const auto used = update_tls_context(); !used) listener_.on_error(used.error().context);
  }
  const std::int64_t max_ms = options_.declaration && !has_joined() ? kMaxDeclaringPauseMs : kMaxPauseMs;
  const std::int64_t most = Backoff(kMinPauseMs, max_ms).delay_ms(failures_ - 1);
  // Limit the backoff to a quarter of the certificate's remaining lifetime.
  const std::int64_t left_ms =
      has_joined() ? std::max<std::int64_t>((expires_at_ms_ - loop_.wall_ms()) / 4, 100) : most;
  arm_timer(centered_jitter(std::min(most, left_ms), random_u64()));
  // Report each distinct error once, not on every retry.
  if (std::exchange(reported_error_, message) != message) listener_.on_error(message);
}

// Rereads the token file on each call, because an operator may have replaced it.
std::string EdgeIdentity::join_token() const {
  const Result<std::string> token = read_first_line(options_.token_file);
  return token ? *token : std::string();
}

Result<std::string> EdgeIdentity::load_or_create_private_key() {
  auto kept = read_private_file(paths_.joining);
  if (!kept) return Failure(kept.error());
  if (*kept) return **std::move(kept);
  Result<std::string> key = make_private_key();
  if (!key) return key;
  if (const auto written = write_private_file(paths_.joining, *key); !written)
    return Failure(written.error());
  return key;
}

Result<void> EdgeIdentity::request_certificate(bool renews) {
  wire::JoinRequest request;
  std::string name = name_;
  std::optional<wire::EdgeAdmissionRequest> admission;
  if (!renews) {
    if (options_.token_file.empty())
      return operator_error("the edge has no valid certificate and no join token; set control.join_token");
    request.token = join_token();
    if (const auto reusable = wire::parse_reusable_join_token(request.token)) {
      if (!options_.declaration)
        return operator_error(options_.token_file +
                              ": this token is reusable; give it to the edge with --join-file");
      admission = {reusable->secret, "", *options_.declaration};
      name = admission->edge.name;
      pin_ = reusable->fingerprint;
    } else if (const auto token = wire::parse_join_token(request.token)) {
      name = token->edge;
      pin_ = token->fingerprint;
    } else {
      return operator_error(options_.token_file + ": " + token.error().context);
    }
    if (auto used = update_tls_context(); !used) return used;
  }
  // Reuse this private key on retries, also for renewals, until a certificate arrives.
  const Result<std::string> key = load_or_create_private_key();
  if (!key) return Failure(key.error());
  Result<std::string> asked = make_csr(*key, name);
  if (!asked) return Failure(asked.error());
  request.request = *std::move(asked);
  if (admission) admission->request = request.request;
  const std::string url = options_.nodes->url_for_attempt(next_server_++);
  Result<http::ServerEndpoint> server = http::parse_server_url(url, tls_);
  if (!server) return Failure(server.error());
  operation_.reset();
  // Use a new connection, because the client's identity is fixed at the TLS handshake.
  client_ = std::make_unique<http::HttpClient>(loop_, resolver_, *std::move(server));
  http::ClientRequest post;
  post.method = "POST";
  post.target = renews ? "/v1/edges/self/certificate" : admission ? "/v1/join/edge" : "/v1/join";
  http::append_field(post.fields, "Content-Type", "application/json");
  post.body = admission ? serialize(*admission) : serialize(request);
  post.timeout_ms = kResponseTimeoutMs;
  operation_ = client_->send(std::move(post), [this, token = request.token, key = *key,
                                               url](const Result<http::ClientResponse>& response) {
    operation_.reset();
    if (!response) return report_error_and_retry(url + ": " + response.error().context);
    on_response(token, key, *response);
  });
  return {};
}

void EdgeIdentity::on_response(const std::string& token, const std::string& key,
                               const http::ClientResponse& response) {
  const bool renews = token.empty();
  if (response.status != 200 && response.status != 201) {
    return report_error_and_retry(std::string(renews ? "cannot renew the certificate: " : "cannot join: ") +
                                  error_detail(response));
  }
  const auto answer = wire::parse_join_response(response.body);
  if (!answer) return report_error_and_retry("cannot read the node's answer: " + answer.error().context);
  if (const auto taken = install_certificate(key, *answer, renews); !taken)
    return report_error_and_retry(taken.error().context);
  if (!renews) used_token_ = token, used_ms_ = loop_.clock().mono_ms();
  failures_ = 0;
  reported_error_.clear();
  arm_timer(std::min(ms_until_renewal(), ms_until_peer_cert_rollover()));
  listener_.changed();
  listener_.peer_identity_changed();
}

Result<void> EdgeIdentity::install_certificate(const std::string& key, const wire::JoinResponse& answer,
                                               bool renews) {
  const auto info = read_certificate(answer.certificate);
  if (!info) return Failure(info.error());
  const std::string identity = key + answer.certificate;
  // Verify that the certificate is usable before storing it.
  TlsClientOptions trial;
  trial.ca_pem = answer.ca_bundle;
  trial.certificate_pem = trial.key_pem = identity;
  if (const auto made = TlsClientContext::create(trial); !made) return Failure(made.error());
  if (info->common_name != answer.edge) return operator_error("the certificate belongs to another edge");
  if (auto written = write_private_file(paths_.ca_bundle, answer.ca_bundle); !written) return written;
  if (auto written = write_private_file(paths_.identity, identity); !written) return written;
  ::remove(paths_.joining.c_str());
  // After a renewal, keep presenting the old certificate to other edges for half of its remaining lifetime.
  // That gives them time to learn of the new one. They accept the old certificate until the next renewal.
  const std::int64_t left_ms = renews ? std::max<std::int64_t>(expires_at_ms_ - loop_.wall_ms(), 0) : 0;
  peer_rollover_ms_ = loop_.wall_ms() + left_ms / 2;
  identity_ = identity;
  if (left_ms == 0) peer_identity_pem_ = identity;
  trusted_cas_pem_ = answer.ca_bundle;
  name_ = info->common_name;
  obtained_at_ms_ = loop_.wall_ms();
  expires_at_ms_ = info->not_after_ms;
  was_joined_ = has_joined();
  // Stop pinning the CA fingerprint from the join token. The CA certificates just received replace it.
  pin_.clear();
  return update_tls_context();
}

}  // namespace meridian::edge

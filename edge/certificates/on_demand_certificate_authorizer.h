#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_set>

#include "edge/certificates/certificate_source.h"
#include "lib/acme/url_client.h"

namespace meridian::edge {

// Decides whether to order an on-demand certificate for a host whose TLS handshake is waiting. Any client can
// name any host, so the application must approve it first. Approval requests are rate-limited and denials are
// cached. Used on one event loop.
class OnDemandCertificateAuthorizer {
 public:
  static constexpr std::size_t kMaxPendingApprovals = 32;  // maximum concurrent approval requests
  static constexpr std::size_t kApprovalsPerSecond = 50;
  static constexpr std::size_t kMaxRefusals = 10'000;  // maximum cached denials; the oldest is evicted first
  static constexpr std::int64_t kApprovalTimeoutMs = 5000;

  enum class Outcome : std::uint8_t { kAllowed, kRefused, kRemembered, kUnanswered, kBusy, kNotOrdered };
  static constexpr std::array<std::string_view, 6> kOutcomeLabels = {"allowed",    "refused", "remembered",
                                                                     "unanswered", "busy",    "not-ordered"};

  OnDemandCertificateAuthorizer(CertificateSource::Dependencies parts, CertificateSource& source)
      : deps_(std::move(parts)), source_(source), app_(deps_.loop, deps_.resolver, "", kApprovalTimeoutMs) {}

  // Returns true if a certificate may be issued for this host, so that a handshake should wait. Has no side
  // effects.
  static bool may_get_certificate(const std::string& host, const acme::AcmeSettings& settings);
  // Handles handshakes that wait for `host`; they eventually resume with or without a certificate.
  void handle_waiting_handshake(const std::string& host, const acme::AcmeSettings& settings);
  // Requests approval from the application, and orders the certificate if it is granted.
  void request_approval(const std::string& host, const acme::OnDemandSettings& on_demand);
  // Returns the number of requests with the given outcome. Thread-safe.
  std::uint64_t outcome_count(std::size_t end) const { return counts_[end].load(std::memory_order_relaxed); }

 private:
  bool is_within_rate_limit();
  void on_approval_response(const std::string& host, const acme::HttpResponseOrError& answer,
                            std::int64_t remember_ms);
  void refuse_certificate(const std::string& host, Outcome why);

  const CertificateSource::Dependencies deps_;
  CertificateSource& source_;
  acme::UrlClient app_;
  std::map<std::string, std::unique_ptr<AsyncOperation>> pending_approvals_;
  std::int64_t second_ = 0;
  std::size_t asked_in_second_ = 0;
  std::unordered_set<std::string> refused_;
  // (expiry time, host) for each entry of `refused_`, oldest first.
  std::deque<std::pair<std::int64_t, std::string>> refusals_;
  std::int64_t last_logged_ms_ = 0;
  std::array<std::atomic<std::uint64_t>, kOutcomeLabels.size()> counts_{};
};

}  // namespace meridian::edge

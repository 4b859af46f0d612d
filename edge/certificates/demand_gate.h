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
#include "lib/acme/web.h"

namespace meridian::edge {

// Decides about a host for which a handshake waits. Any client can name any host, so the app is asked before
// anything is ordered or stored, at a limited rate, and its refusals are remembered. On one loop.
class OnDemandAuthorizer {
 public:
  static constexpr std::size_t kMaxPendingApprovals = 32;  // at one time
  static constexpr std::size_t kApprovalsPerSecond = 50;
  static constexpr std::size_t kMaxRefusals = 10'000;  // the oldest is forgotten first
  static constexpr std::int64_t kApprovalTimeoutMs = 5000;

  enum class Outcome : std::uint8_t { kAllowed, kRefused, kRemembered, kUnanswered, kBusy, kNotOrdered };
  static constexpr std::array<std::string_view, 6> kOutcomeLabels = {"allowed",    "refused", "remembered",
                                                                     "unanswered", "busy",    "not-ordered"};

  OnDemandAuthorizer(CertificateSource::Parts parts, CertificateSource& source)
      : deps_(std::move(parts)), source_(source), app_(deps_.loop, deps_.resolver, "", kApprovalTimeoutMs) {}

  // Whether a handshake for this host has a reason to wait. Pure.
  static bool may_get_certificate(const std::string& host, const acme::Settings& settings);
  // Resumes the waiting handshakes, with a certificate or without one.
  void handle_waiting_handshake(const std::string& host, const acme::Settings& settings);
  // Asks the app, and has the certificate ordered if it agrees.
  void request_approval(const std::string& host, const acme::OnDemandSettings& on_demand);
  // From any thread.
  std::uint64_t outcome_count(std::size_t end) const { return counts_[end].load(std::memory_order_relaxed); }

 private:
  bool is_within_rate_limit();
  void on_approval_response(const std::string& host, const acme::HttpResult& answer,
                            std::int64_t remember_ms);
  void refuse(const std::string& host, Outcome why);

  const CertificateSource::Parts deps_;
  CertificateSource& source_;
  acme::UrlClient app_;
  std::map<std::string, std::unique_ptr<Operation>> pending_approvals_;
  std::int64_t second_ = 0;
  std::size_t asked_in_second_ = 0;
  std::unordered_set<std::string> refused_;
  std::deque<std::pair<std::int64_t, std::string>> refusals_;  // the same, each with its end
  std::int64_t last_logged_ms_ = 0;
  std::array<std::atomic<std::uint64_t>, kOutcomeLabels.size()> counts_{};
};

}  // namespace meridian::edge

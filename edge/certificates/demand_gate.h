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
class DemandGate {
 public:
  static constexpr std::size_t kMostQuestions = 32;  // at one time
  static constexpr std::size_t kQuestionsPerSecond = 50;
  static constexpr std::size_t kMostRefusals = 10'000;  // the oldest is forgotten first
  static constexpr std::int64_t kAskMs = 5000;

  enum class End : std::uint8_t { kAllowed, kRefused, kRemembered, kUnanswered, kBusy, kNotOrdered };
  static constexpr std::array<std::string_view, 6> kEnds = {"allowed",    "refused", "remembered",
                                                            "unanswered", "busy",    "not-ordered"};

  DemandGate(CertificateSource::Parts parts, CertificateSource& source)
      : parts_(std::move(parts)), source_(source), app_(parts_.loop, parts_.resolver, "", kAskMs) {}

  // Whether a handshake for this host has a reason to wait. Pure.
  static bool may_come(const std::string& host, const acme::Settings& settings);
  // Resumes the waiting handshakes, with a certificate or without one.
  void take(const std::string& host, const acme::Settings& settings);
  // Asks the app, and has the certificate ordered if it agrees.
  void ask(const std::string& host, const acme::OnDemand& on_demand);
  // From any thread.
  std::uint64_t count(std::size_t end) const { return counts_[end].load(std::memory_order_relaxed); }

 private:
  bool may_ask();
  void on_answer(const std::string& host, const acme::Answer& answer, std::int64_t remember_ms);
  void refuse(const std::string& host, End why);

  const CertificateSource::Parts parts_;
  CertificateSource& source_;
  acme::Web app_;
  std::map<std::string, std::unique_ptr<Operation>> questions_;
  std::int64_t second_ = 0;
  std::size_t asked_in_second_ = 0;
  std::unordered_set<std::string> refused_;
  std::deque<std::pair<std::int64_t, std::string>> refusals_;  // the same, each with its end
  std::int64_t said_ms_ = 0;
  std::array<std::atomic<std::uint64_t>, kEnds.size()> counts_{};
};

}  // namespace meridian::edge

#include "lib/probe/certificate_comparison.h"

#include <algorithm>
#include <utility>

#include "lib/health/fault_reasons.h"
#include "lib/health/site_fault_detector.h"
#include "lib/probe/observed_host.h"
#include "lib/probe/probe_answer.h"

namespace meridian::probe {

CertificateComparison::CertificateComparison(const SharedProbeSettings& context,
                                             const std::shared_ptr<const ProbedSiteIndex>& index,
                                             std::string region, std::string url,
                                             std::function<void()> changed)
    : context_(context),
      index_(index),
      region_(std::move(region)),
      url_(std::move(url)),
      changed_(std::move(changed)),
      prober_(context,
              {.next = [this] { return next_request(); },
               .done = [this](const PeriodicProber::Response& response) { on_response(response); },
               .pause_ms = [this] { return pause_ms(); }},
              context.rules.interval_ms / 2) {}

void CertificateComparison::on_probe_response(const wire::EdgeHealthHeader& condition) {
  has_answered_ = true;
  reported_host_ = condition.uncertified_host;
}

// An undecided suspect comes first. The reported host, the faulty hosts and all hosts share the other turns.
std::uint64_t CertificateComparison::choose_host() {
  for (const auto& [host, suspect] : suspects_) {
    if (suspect.failures < context_.rules.fall) return host;
  }
  turn_ = (turn_ + 1) % 3;
  if (turn_ == 0 && reported_host_ != 0) return reported_host_;
  if (turn_ <= 1 && !suspects_.empty()) {
    const auto next = suspects_.upper_bound(rechecked_host_);
    return rechecked_host_ = (next != suspects_.end() ? next : suspects_.begin())->first;
  }
  const std::vector<std::uint64_t>& all = index_->host_hashes();
  return all.empty() ? 0 : all[next_host_++ % all.size()];
}

std::optional<PeriodicProber::Request> CertificateComparison::next_request() {
  if (references_left_ == 0) {
    if (!std::exchange(has_answered_, false)) return std::nullopt;
    host_ = choose_host();
    const health::SiteProbeSettings* const site = index_->find_by_host_hash(host_);
    server_name_ = index_->server_name(host_);
    if (site == nullptr || server_name_.empty() || !site->may_be_served_from(region_)) {
      finish_comparison(false);
      return std::nullopt;
    }
    site_ = site->name;
    references_ = index_->urls_serving_site(*site, region_);
    std::erase_if(references_,
                  [this](const std::string& url) { return url == url_ || !url.starts_with("https:"); });
  }
  handshake_ = std::make_shared<CertificateFindings>();
  return PeriodicProber::Request{
      .url = references_left_ == 0 ? url_ : references_[next_reference_ % references_.size()],
      .host = std::string(kHealthProbeHost),
      .target = std::string(kCertificateProbeTarget),
      .tls = context_.inspector->make_client(server_name_, handshake_)};
}

// Returns nullopt if the handshake says nothing about certificates. An unknown name is left to
// MissingSiteDetector.
std::optional<CertificateComparison::Finding> CertificateComparison::judge_handshake(
    const health::ProbeResult& probe) const {
  constexpr std::int64_t kClockSkewMs = 3'600'000;
  const CertificateFindings& seen = *handshake_;
  if (seen.alert == CertificateFindings::Alert::kUnknownName) return std::nullopt;
  if (seen.alert == CertificateFindings::Alert::kNoCertificate ||
      (seen.has_certificate && !seen.has_server_name))
    return Finding{Defect::kUnusable, "there is no certificate for " + server_name_};
  if (!seen.has_certificate)
    return Finding{Defect::kUnusable,
                   health::no_answer_reason("the handshake for " + server_name_ + " failed: " + probe.why)};
  const std::string subject = "the certificate of " + server_name_;
  const std::int64_t now_ms = context_.loop.clock().wall_ms();
  if (seen.validity.not_after_ms <= now_ms) return Finding{Defect::kUnusable, subject + " has expired"};
  if (seen.validity.not_before_ms > now_ms + kClockSkewMs)
    return Finding{Defect::kUnusable, subject + " is not yet valid"};
  if (seen.chain_error.empty()) return Finding();
  return Finding{Defect::kUntrusted, subject + " is not trusted: " + seen.chain_error};
}

void CertificateComparison::on_response(const PeriodicProber::Response& response) {
  constexpr std::size_t kMaxReferences = 3;
  const std::optional<Finding> found = judge_handshake(response.probe);
  if (references_left_ == 0) {
    here_ = found.value_or(Finding());
    if (here_.defect == Defect::kNone || references_.empty()) return finish_comparison(false);
    references_left_ = std::min(references_.size(), kMaxReferences);
    return;
  }
  if (found && found->defect < here_.defect) return finish_comparison(true);
  ++next_reference_;
  // With a private CA every certificate is untrusted, so one such reference is enough.
  if (--references_left_ == 0 || (found && found->defect == Defect::kUntrusted)) finish_comparison(false);
}

void CertificateComparison::finish_comparison(bool is_worse_here) {
  references_left_ = 0;
  if (!is_worse_here) {
    if (suspects_.erase(host_) > 0) changed_();
  } else if (suspects_.size() < kMaxSuspects || suspects_.contains(host_)) {
    Suspect& suspect = suspects_[host_];
    suspect = {site_, here_.why, suspect.failures + 1};
    if (suspect.failures == context_.rules.fall) changed_();
  }
}

std::int64_t CertificateComparison::pause_ms() const {
  const std::int64_t interval_ms = context_.rules.interval_ms;
  if (references_left_ > 0 || !suspects_.empty()) return interval_ms / 4;
  const auto hosts = std::max<std::int64_t>(std::ssize(index_->host_hashes()), 1);
  return std::max(interval_ms, health::kIdleSiteIntervals * interval_ms / hosts);
}

void CertificateComparison::append_faults(std::vector<wire::AddressFault>& to) const {
  for (const auto& [host, suspect] : suspects_) {
    if (suspect.failures >= context_.rules.fall)
      to.push_back({url_host(url_), suspect.site, wire::AddressFaultState::kFailing, suspect.why});
  }
}

}  // namespace meridian::probe

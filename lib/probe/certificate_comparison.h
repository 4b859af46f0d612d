#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/net/tls/certificate_inspector.h"
#include "lib/probe/periodic_prober.h"
#include "lib/probe/probed_site_index.h"
#include "lib/wire/verdict.h"

namespace meridian::probe {

// Finds the hosts whose TLS handshake ends worse at one URL than at another. It visits the hosts in turn, and
// prefers one for which the edge reports that a client got no valid certificate. A defect that all addresses
// have, such as a private CA, is no fault. No request reaches an origin. Runs on one event loop.
class CertificateComparison {
 public:
  static constexpr std::size_t kMaxSuspects = 32;

  // `context` and the pointer `index` must outlive this object. `changed` is called when the faults change.
  CertificateComparison(const SharedProbeSettings& context,
                        const std::shared_ptr<const ProbedSiteIndex>& index, std::string region,
                        std::string url, std::function<void()> changed);

  // Allows one more handshake. An address that answers no probe is not blamed for its certificates.
  void on_probe_response(const wire::EdgeHealthHeader& condition);
  void append_faults(std::vector<wire::AddressFault>& to) const;

 private:
  enum class Defect : std::uint8_t { kNone, kUntrusted, kUnusable };  // in order of increasing severity
  struct Finding {
    Defect defect = Defect::kNone;
    std::string why = {};
  };
  struct Suspect {
    std::string site, why;
    unsigned failures = 0;  // consecutive comparisons that this URL has lost
  };

  std::uint64_t choose_host();
  std::optional<PeriodicProber::Request> next_request();
  std::optional<Finding> judge_handshake(const health::ProbeResult& probe) const;
  void on_response(const PeriodicProber::Response& response);
  void finish_comparison(bool is_worse_here);
  std::int64_t pause_ms() const;

  const SharedProbeSettings& context_;
  const std::shared_ptr<const ProbedSiteIndex>& index_;
  const std::string region_, url_;
  const std::function<void()> changed_;

  // Hosts are identified by their config::site_host_hash().
  std::map<std::uint64_t, Suspect> suspects_;
  std::uint64_t reported_host_ = 0, rechecked_host_ = 0;
  std::size_t turn_ = 0, next_host_ = 0, next_reference_ = 0;
  bool has_answered_ = false;

  // The running comparison.
  std::uint64_t host_ = 0;
  std::string site_, server_name_;
  std::vector<std::string> references_;
  std::size_t references_left_ = 0;  // 0 unless the next handshake is with a reference
  Finding here_;
  std::shared_ptr<CertificateFindings> handshake_;

  PeriodicProber prober_;
};

}  // namespace meridian::probe

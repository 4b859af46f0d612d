#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/health/address_summary.h"
#include "lib/probe/probe_loop.h"

namespace meridian::probe {

// Probes every address of one region as a client would connect: on a new connection, by TLS if the URL says
// so. The request needs no site. On one loop.
class RegionProber {
 public:
  // The most URLs that are probed. In a larger region, a URL that fails is replaced by one of the others.
  static constexpr std::size_t kMaxProbed = 64;

  struct Callbacks {
    std::function<void()> probed;                             // after each probe
    std::function<void(const std::string& why)> not_allowed;  // the observer may not connect to an address
    std::function<void(const std::string& url, const wire::EdgeCondition&)> answered;
  };
  struct ProbeCounts {
    std::uint64_t answered = 0;
    std::uint64_t failed = 0;
    std::uint64_t silent = 0;
  };
  // `context` outlives the watch.
  RegionProber(const ProbeContext& context, Callbacks callbacks);
  ~RegionProber();
  RegionProber(const RegionProber&) = delete;
  RegionProber& operator=(const RegionProber&) = delete;

  // Sets the URLs, and applies the context's rules. URLs that stay keep their results.
  void set_urls(std::vector<std::string> urls);
  // Probes all addresses soon, because another request to the region has failed.
  void probe_soon();

  // The readings are valid until the next call of use().
  std::vector<health::AddressProbeResults> address_readings() const;
  // Returns true if the region has ever answered well.
  bool has_ever_succeeded() const { return has_ever_succeeded_; }
  const ProbeCounts& counts() const { return counts_; }

 private:
  struct Target;
  std::unique_ptr<Target> make_target(std::vector<std::string> urls);
  void on_response(Target& target, const PeriodicProber::Response& response);

  const ProbeContext& context_;
  const Callbacks callbacks_;
  std::vector<std::unique_ptr<Target>> targets_;
  bool has_ever_succeeded_ = false;
  ProbeCounts counts_;
};

}  // namespace meridian::probe

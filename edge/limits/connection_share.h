#pragma once

#include <atomic>
#include <cstdint>

#include "config/schema/edge_config.h"

namespace meridian::edge::limits {

// Applies fair_limit() to the client connections and file descriptors that forwarded requests hold. Neither
// can be exceeded, and a connection is accepted before its site is known, so the rule's limit is 4/5 of the
// capacity. Each worker counts its own requests, and assumes that the others have as many.
class ConnectionShare {
 public:
  struct Usage {
    std::uint64_t requests = 0;
    std::uint64_t origin_sockets = 0;
  };

  // `open` counts the client connections of all workers. Until this call, everything is admitted.
  void attach(const std::atomic<std::uint64_t>& open, std::uint64_t workers, int descriptor_limit) {
    open_ = &open;
    workers_ = workers;
    descriptor_limit_ = descriptor_limit;
  }
  Usage& total() { return total_; }

  // Returns true if a site may hold `site`, which total() includes.
  bool admits(const Usage& site, const config::EdgeConfig& config) const {
    return site.requests <= kAlwaysAdmitted || is_within_share(site, config);
  }
  // Returns true if the last fifth of the connections or descriptors is in use.
  bool is_short(const config::EdgeConfig& config) const;

 private:
  static constexpr std::uint64_t kAlwaysAdmitted = 2;

  bool is_within_share(const Usage& site, const config::EdgeConfig& config) const;
  std::uint64_t client_descriptors(const config::EdgeConfig& config) const;

  const std::atomic<std::uint64_t>* open_ = nullptr;
  std::uint64_t workers_ = 1;
  int descriptor_limit_ = 0;
  Usage total_;
};

}  // namespace meridian::edge::limits

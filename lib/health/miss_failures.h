#pragma once

#include <cstdint>
#include <deque>

namespace meridian::health {

// Finds that an edge's misses hang or break off, which its cache hits and its errors do not show. Clients
// also leave long polls and downloads, so only a rise during an incident counts.
class MissFailures {
 public:
  // Call once a second, with that second's misses and those of them that failed.
  void record(std::uint64_t misses, std::uint64_t failed, bool is_incident);
  // The result outlasts the misses, because a failover takes the clients away.
  bool has_risen() const { return has_risen_; }

 private:
  // Each second with misses gives one share of failures, so that a burst does not outlast its end.
  std::deque<double> recent_;  // of this incident, and of a failure just before it
  double usual_ = 0;
  // The first failures precede the incident, so a short history is assumed to begin without any.
  int usual_seconds_ = 4;
  int incident_seconds_ = 0;
  bool has_risen_ = false;
};

}  // namespace meridian::health

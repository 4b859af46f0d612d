#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// The hosts that clients have requested in the last hour, from the edges' reports. Held in memory only. Not
// thread-safe.
class RequestedHosts final : private EdgeReportObserver {
 public:
  static constexpr std::int64_t kWindowMs = 3'600'000;
  static constexpr std::size_t kMaxHosts = 50'000;

  explicit RequestedHosts(EdgeReports& reports);
  ~RequestedHosts();
  RequestedHosts(const RequestedHosts&) = delete;
  RequestedHosts& operator=(const RequestedHosts&) = delete;

  // `now_ms` is monotonic time.
  std::vector<std::string> list(std::int64_t now_ms) const;

 private:
  void on_report(const std::string& edge) override;
  void make_room(std::int64_t now_ms);

  EdgeReports& reports_;
  std::unordered_map<std::string, std::int64_t> reported_at_ms_;
  std::int64_t cleaned_at_ms_ = 0;
};

}  // namespace meridian::control

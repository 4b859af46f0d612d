#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/drill/network_thread.h"
#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/world.h"
#include "lib/http/client.h"

namespace meridian::drill {

// The sum of a metric in the text of a program's /metrics, over the lines that have all of these labels.
std::uint64_t sum_metric(std::string_view metrics, std::string_view name,
                         std::initializer_list<std::string_view> labels);

// Reads, within one region, the load of the origins there, when its edges first find that the region with the
// fault does not answer them, and when they first announce its addresses in its place. On its loop's thread.
class RegionMetricsPoller final : public NetnsThread::HostedObject {
 public:
  static constexpr std::int64_t kPollIntervalMs = 500;

  struct Handlers {
    std::function<void(OriginCount)> count;  // without its time
    // Called for the first edges after expect_failure() that get no good answer, or announce more addresses.
    std::function<void(const std::string&edge)> failure, announcement;
  };
  // `world` outlives it.
  RegionMetricsPoller(EventLoop& loop, const DrillTopology& world, std::size_t region, std::size_t watched,
                      Handlers handlers);

  void expect_failure() { expects_failure_ = true; }

 private:
  // The counters of an edge when it was last asked.
  struct EdgeCounts {
    std::uint64_t failed = 0;     // requests by which it observes the region
    std::uint64_t announced = 0;  // addresses that it announces by BGP
  };
  struct ScrapeTarget {
    std::unique_ptr<http::Client> client;
    std::unique_ptr<Operation> running;
    std::function<void(std::string_view metrics)> read;
  };
  void add_target(const std::string& admin, std::function<void(std::string_view)> read);
  void report_changes(const std::string& edge, const EdgeCounts& before, const EdgeCounts& now);
  void scrape_all();

  EventLoop& loop_;
  const std::unique_ptr<Resolver> resolver_;
  const Handlers handlers_;
  std::vector<std::unique_ptr<ScrapeTarget>> targets_;
  bool expects_failure_ = false;
  bool has_failure_ = false;
  bool has_announcement_ = false;
  Timer timer_;
};

}  // namespace meridian::drill

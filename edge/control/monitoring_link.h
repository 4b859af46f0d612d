#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string_view>
#include <vector>

#include "edge/control/unreported_digests.h"
#include "lib/base/cancellation.h"
#include "lib/http/endpoints/scrape_request.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/recovery/hold_reporter.h"
#include "lib/wire/block.h"

namespace meridian::edge {

// The parts of an edge that MonitoringLink uses, on the control thread.
class MonitoringEndpoint {
 public:
  virtual std::vector<wire::SiteDigests> take_digests() = 0;
  virtual const wire::BlockSet& current_blocks() const = 0;
  virtual void set_blocks(const wire::BlockSet& blocks) = 0;
  // Calls `done` on the main thread.
  virtual void render_metrics(http::MetricsFormat format, http::MetricsRenderer::PageCallback done) = 0;

 protected:
  ~MonitoringEndpoint() = default;
};

// Adds traffic digests to an edge's reports, and handles the blocks and scrape requests in the responses.
// Used on one event loop.
class MonitoringLink {
 public:
  MonitoringLink(EventLoop& loop, ControlNodeClients& servers, MonitoringEndpoint& edge,
                 const Logger& logger);

  void add_to_report(std::size_t node, wire::EdgeStatusReport& report);
  void on_report_accepted(std::size_t node, std::string_view body);

 private:
  enum class BlockHold : std::uint8_t { kNone, kHeld, kReleased };
  struct Node {
    UnreportedDigests digests;
    std::deque<std::unique_ptr<AsyncOperation>> uploads;
  };
  void collect_digests();
  void apply_blocks(const wire::BlockSet& blocks);
  void on_restored_blocks(const wire::BlockSet& blocks);
  void upload_metrics(std::size_t node, const http::ScrapeRequest& scrape, const http::MetricsPage& page);

  EventLoop& loop_;
  ControlNodeClients& servers_;
  MonitoringEndpoint& edge_;
  std::map<std::size_t, Node> nodes_;
  // After a restore, the edge keeps its newer blocks until a node releases them.
  BlockHold hold_ = BlockHold::kNone;
  recovery::HoldReporter hold_reporter_;
  CancellationSource cancellation_;
  Timer timer_;
};

}  // namespace meridian::edge

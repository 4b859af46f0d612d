#pragma once

#include <atomic>
#include <memory>
#include <vector>

#include "config/origin_server_config.h"
#include "lib/net/event_loop.h"
#include "lib/stats/registry.h"
#include "origin/server/admin.h"
#include "origin/server/worker.h"

namespace meridian::origin {

// A whole meridian-origin: workers, I/O threads, admin listener, faults. The owner's thread runs the main
// loop.
class OriginServer {
 public:
  // Opens everything that can fail: the root, the log, the sockets.
  [[nodiscard]] static Result<std::unique_ptr<OriginServer>> create(const config::OriginServerConfig& config);
  ~OriginServer();

  const SocketAddress& address() const { return address_; }
  const AdminApi* admin() const { return admin_.get(); }
  EventLoop& loop() { return *loop_; }

  // Serves until end(); returns when the last worker has ended.
  void run();
  // On the main loop: requests that are under way may finish until `drain_timeout`.
  void begin_shutdown();
  void reopen_log();

 private:
  explicit OriginServer(const config::OriginServerConfig& config);
  [[nodiscard]] Result<void> open_resources();
  [[nodiscard]] Result<void> create_workers();
  void report_limit_metrics(stats::MetricSink& scrape) const;

  // In the order in which each is used by what follows it.
  const config::OriginServerConfig config_;
  const HeaderRules rules_;
  FaultTable faults_;
  std::atomic<std::uint64_t> content_version_{0};
  std::atomic<std::uint64_t> refused_connections_{0};
  std::unique_ptr<stats::Registry> registry_;
  std::unique_ptr<StaticFiles> files_;
  std::unique_ptr<LineWriter> log_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<SharedServerState> shared_;
  std::vector<std::unique_ptr<Worker>> workers_;
  // After the workers: its threads post to their loops, so it ends first.
  std::unique_ptr<IoPool> pool_;
  std::unique_ptr<stats::Registry::SourceHandle> source_;
  std::unique_ptr<AdminApi> admin_;
  SocketAddress address_;
  std::size_t ended_workers_ = 0;
};

}  // namespace meridian::origin

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/control/control_servers.h"
#include "lib/base/logger.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Reports this edge's position in the certificate stream to every control node, so that the leader can wait
// for the edge before the CA validates a challenge. The responses also show whether all nodes support ACME; a
// first-release node would stop at certificate log entries. Used on one event loop.
class CertificateProgressReporter {
 public:
  static constexpr const char* kRoute = "/v1/edges/self/certificates";

  struct StreamPosition {
    std::uint64_t era = 0;
    std::uint64_t revision = 0;
    std::string thumbprint;  // ACME account thumbprint; empty if the log has no account yet
  };
  struct Dependencies {
    EventLoop& loop;
    ControlServers& servers;
    const config::ControlLinkConfig& link;
    const StreamPosition& holding;
    Logger logger;
    std::function<void()> opened;  // called when nodes_support_acme() becomes true
  };
  // Creates the reporter, which sends a report immediately and then periodically.
  explicit CertificateProgressReporter(Dependencies parts);

  // Schedules an immediate report, because the leader may be waiting for it.
  void schedule_report() { timer_.arm(0); }
  // Returns true if certificate entries may be added to the log: it already has some, or every node has
  // confirmed support.
  bool nodes_support_acme() const;

 private:
  struct Node {
    std::unique_ptr<Operation> running;
    bool wants_more = false;
    bool supports_acme = false;
    std::string obstacle;  // error message if the node has not confirmed support
  };
  void send_report(std::size_t index);
  void on_response(std::size_t index, const Result<http::ClientResponse>& response);
  std::string acme_unsupported_reason() const;

  const Dependencies deps_;
  const std::int64_t again_ms_;
  std::vector<Node> nodes_;
  Timer timer_;
};

}  // namespace meridian::edge

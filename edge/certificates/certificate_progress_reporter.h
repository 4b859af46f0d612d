#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "config/schema/edge_config.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"

namespace meridian::edge {

// Tells every control node how far this edge has read the control plane's stream of certificate updates. The
// leader uses that to wait until the edge has an ACME challenge, before the CA validates it.
//
// The responses also show whether all nodes support ACME. A node that runs the first release of Meridian
// would stop at a certificate entry in the log. Used on one event loop.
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
    ControlNodeClients& servers;
    const config::ControlLinkConfig& link;
    const StreamPosition& holding;
    Logger logger;
    std::function<void()> opened;  // called when nodes_support_acme() becomes true
  };
  // Creates the reporter, which sends a report immediately and then periodically.
  explicit CertificateProgressReporter(Dependencies parts);

  // Schedules an immediate report, because the leader may be waiting for it.
  void schedule_report() { timer_.arm(0); }
  // Returns true if the control plane can safely write certificate entries to its log. That is the case if
  // the log already has such entries, or if every control node has confirmed that it supports ACME.
  bool nodes_support_acme() const;
  // Returns true if all nodes have confirmed that they can read the records of private names.
  bool nodes_support_private_names() const;

 private:
  struct Node {
    std::unique_ptr<AsyncOperation> running;
    bool wants_more = false;
    bool supports_acme = false;
    bool supports_private_names = false;
    std::string obstacle;  // why this control node has not confirmed that it supports ACME; empty if it has
  };
  void send_report(std::size_t index);
  void on_response(std::size_t index, const Result<http::ClientResponse>& response);
  std::string acme_unsupported_reason() const;

  const Dependencies deps_;
  const std::int64_t again_ms_;
  std::map<std::size_t, Node> nodes_;
  Timer timer_;
};

}  // namespace meridian::edge

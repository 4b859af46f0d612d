#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/control/control_servers.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Tells every control node what this edge has got of the stream of certificates, so that the leader can wait
// for it before an authority validates. The answers show whether all nodes know certificates: a node of the
// first release does not, and would stop at their entries in the log. On one loop.
class CertificateProgressReporter {
 public:
  static constexpr const char* kRoute = "/v1/edges/self/certificates";

  struct StreamPosition {
    std::uint64_t era = 0;
    std::uint64_t revision = 0;
    std::string thumbprint;  // empty: the log has no account yet
  };
  struct Dependencies {
    EventLoop& loop;
    ControlServers& servers;
    const config::ControlLinkConfig& link;
    const StreamPosition& holding;
    std::function<void(const std::string&)> say;
    std::function<void()> opened;  // may_ask() has become true
  };
  // Tells at once, and then regularly.
  explicit CertificateProgressReporter(Dependencies parts);

  // The leader may be waiting for what the edge has just got.
  void schedule_report() { timer_.arm(0); }
  // Whether the log may get entries about certificates: it has some, or every node has said that it can.
  bool nodes_support_acme() const;

 private:
  struct Node {
    std::unique_ptr<Operation> running;
    bool wants_more = false;
    bool understands = false;
    std::string obstacle;  // a sentence, if it has answered otherwise or not at all
  };
  void send_report(std::size_t index);
  void on_response(std::size_t index, const Result<http::ClientResponse>& answer);
  std::string blocking_reason() const;

  const Dependencies deps_;
  const std::int64_t again_ms_;
  std::vector<Node> nodes_;
  Timer timer_;
};

}  // namespace meridian::edge

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/http/endpoints/client.h"
#include "tests/sim/control_node.h"

namespace meridian::sim {

// Returns the first entries of the log: the administrator's token, and the records of "edge-1" to "edge-N".
std::vector<control::LogEntry> first_entries(std::size_t edges);

// Carries a request of an edge's StopNotifier to a node, because simulated connections have no client
// certificates. The request may be lost, or arrive seconds after its sender has restarted.
std::unique_ptr<AsyncOperation> send_stop_notice(EventLoop& loop, Machine& edge, ControlNode& node,
                                                 const http::ClientRequest& request,
                                                 http::HttpClient::Done done);

}  // namespace meridian::sim

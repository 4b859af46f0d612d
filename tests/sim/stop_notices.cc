#include "tests/sim/stop_notices.h"

#include <utility>

#include "control-plane/api/routes.h"
#include "control-plane/cluster/edge_stops.h"

namespace meridian::sim {
namespace {

using NoticeResponse = std::shared_ptr<http::ClientResponse>;

// Ends with whatever the node has answered by then.
class PendingNotice final : public AsyncOperation {
 public:
  PendingNotice(EventLoop& loop, std::int64_t wait_ms, NoticeResponse response, http::HttpClient::Done done)
      : timer_(loop, [response = std::move(response), done = std::move(done)] {
          if (response->status != 0) return done(*response);
          done(fail(ErrorCode::kTimeout, ErrorSource::kOperator, "no response"));
        }) {
    timer_.arm(wait_ms);
  }

 private:
  Timer timer_;
};

void answer_stop_notice(control::ClusterLog& log, const std::string& name, const http::ClientRequest& request,
                        const NoticeResponse& response) {
  const std::string query = request.target.substr(request.target.find('?') + 1);
  const auto after = control::parse_numeric_query_param(query, "after").value;
  const auto started_ms = control::parse_numeric_query_param(query, "started_ms").value;
  const control::EdgeRecord* const edge = log.state()->membership().find_edge(name);
  if (!after || edge == nullptr) return;
  const std::optional<std::string> payload =
      started_ms ? control::plan_edge_stop(*log.state(), *edge, *after, *started_ms)
                 : control::plan_edge_return(*log.state(), *edge, *after);
  if (!payload) return;
  const auto respond = [&log, response] {
    response->status = 200;
    response->body =
        R"({"position":)" + std::to_string(log.state()->era() + log.state()->last_seq_sent_to_edges()) + "}";
  };
  if (payload->empty()) return respond();
  log.append({"edge", *payload, name, ""}, [respond](const Result<control::AppendReceipt>& receipt) {
    if (receipt) respond();
  });
}

}  // namespace

std::vector<control::LogEntry> first_entries(std::size_t edges) {
  std::vector<control::LogEntry> entries = {first_entry()};
  for (std::size_t i = 1; i <= edges; ++i) {
    control::EdgeRecord edge;
    edge.name = "edge-" + std::to_string(i);
    edge.region = "any";
    control::LogEntry entry = entries.back();
    entry.prev = entry.seq++;
    entry.kind = "edge";
    entry.payload = control::make_edge_admitted_payload(edge, {"token", ""});
    entries.push_back(std::move(entry));
  }
  return entries;
}

std::unique_ptr<AsyncOperation> send_stop_notice(EventLoop& loop, Machine& edge, ControlNode& node,
                                                 const http::ClientRequest& request,
                                                 http::HttpClient::Done done) {
  const auto response = std::make_shared<http::ClientResponse>();
  Dice& dice = edge.dice();
  edge.world().after(dice.between(500, dice.one_in(4) ? 2'000'000 : 20'000),
                     [&node, name = edge.name(), request, response] {
                       if (node.is_running() && !node.machine().is_frozen())
                         answer_stop_notice(*node.log(), name, request, response);
                     });
  return std::make_unique<PendingNotice>(loop, dice.between(5, 200), response, std::move(done));
}

}  // namespace meridian::sim

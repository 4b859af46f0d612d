#include "edge/control/neighbour_event_fetcher.h"

#include <utility>

#include "lib/http/message.h"
#include "lib/wire/peer_headers.h"

namespace meridian::edge {

NeighbourEventFetcher::NeighbourEventFetcher(EventLoop& loop, Resolver& resolver, ControlState& state,
                                             const Options& options, std::function<bool()> has_stream,
                                             std::function<void()> on_events_applied)
    : loop_(loop),
      resolver_(resolver),
      state_(state),
      options_(options),
      has_stream_(std::move(has_stream)),
      on_events_applied_(std::move(on_events_applied)),
      timer_(loop, [this] {
        timer_.arm(options_.interval_ms);
        in_round_ = 0;
        query_next_neighbour();
      }) {
  timer_.arm(options_.interval_ms);
}

NeighbourEventFetcher::~NeighbourEventFetcher() = default;

void NeighbourEventFetcher::set_neighbours(std::vector<NeighbourEdge> neighbours, const SocketAddress& self,
                                           std::string peer_header, std::shared_ptr<TlsClientContext> tls) {
  running_.reset();
  clients_.clear();
  peer_header_ = std::move(peer_header);
  http::HttpClient::Limits limits;
  limits.body_bytes = kMaxAnswerBytes + wire::kMaxPurgeBytes * 2;
  for (const NeighbourEdge& neighbour : neighbours) {
    http::ServerEndpoint server{neighbour.address.ip(), neighbour.address.port(), tls,
                                neighbour.certificate_name, self};
    clients_.push_back(std::make_unique<http::HttpClient>(loop_, resolver_, std::move(server), limits));
  }
}

// Asks the next neighbor for new events. A neighbor is asked again as long as it has some. Once none has any,
// this edge is as up to date as the rest of its region.
void NeighbourEventFetcher::query_next_neighbour() {
  const std::optional<LogPosition> from = state_.resume_position();
  if (has_stream_() || running_ != nullptr || !from || in_round_ >= clients_.size()) return;
  ++in_round_;
  ++counts_.asked;
  http::ClientRequest request;
  request.target = std::string(kPath) + "?after=" + std::to_string(from->seq) +
                   "&chain=" + wire::format_chain_checksum(from->chain);
  http::append_field(request.fields, wire::PeerRequestHeader::kField, peer_header_);
  request.timeout_ms = options_.timeout_ms;
  running_ = clients_[next_++ % clients_.size()]->send(
      std::move(request), [this](const Result<http::ClientResponse>& answer) { on_response(answer); });
}

void NeighbourEventFetcher::on_response(const Result<http::ClientResponse>& answer) {
  running_.reset();
  // Ignore the neighbor's response if the control plane's event stream has reconnected meanwhile. That stream
  // is authoritative, and the neighbor may still have events of a log that has since been replaced.
  if (has_stream_()) return;
  std::vector<wire::ControlStreamEvent> events;
  wire::EventStreamParser lines;
  if (answer && answer->status == 200 && lines.feed(answer->body, events) && lines.is_at_line_boundary()) {
    ++counts_.answered;
    // Accept only deltas, because a neighbor is not authoritative for snapshots.
    std::erase_if(events, [](const wire::ControlStreamEvent& event) {
      return event.type != wire::ControlStreamEvent::Type::kDelta;
    });
    const ControlState::ApplyResult taken = state_.apply_events(events, false);
    counts_.events += taken.applied;
    if (taken.applied > 0) {
      on_events_applied_();
      // Query the same neighbor again, because it may have more events.
      --next_, --in_round_;
    }
  }
  query_next_neighbour();
}

}  // namespace meridian::edge

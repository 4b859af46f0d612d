#include "tests/sim/edge_link.h"

#include <ranges>
#include <utility>

#include "lib/http/message.h"
#include "tests/sim/stop_notices.h"

namespace meridian::sim {

EdgeLink::EdgeLink(EventLoop& loop, ssd::Disk& disk, edge::PurgeIndex& index,
                   const std::vector<ControlNode*>& nodes, Machine& machine)
    : machine_(machine),
      sink_(index),
      state_(disk, {.folder = "/state", .journal_bytes = 4096, .has_persistent_tiers = true}, sink_),
      soon_(loop, [this] { take_lines(); }),
      retry_(loop, [this] { connect(); }) {
  for (ControlNode* const node : nodes) {
    clients_.push_back(std::make_unique<http::HttpClient>(
        loop, resolver_, http::ServerEndpoint{node->machine().ip().ip(), kApiPort, nullptr}));
  }
  state_.load_stored_state();
  const auto send = [&loop, &machine, nodes](std::size_t node, const http::ClientRequest& request,
                                             http::HttpClient::Done done) {
    return send_stop_notice(loop, machine, *nodes[node], request, std::move(done));
  };
  send_to_leader_ = [send](const http::ClientRequest& request) { send(0, request, [](const auto&) {}); };
  const auto indexes = [count = nodes.size()] {
    return std::views::iota(0UZ, count) | std::ranges::to<std::vector>();
  };
  stops_ = std::make_unique<edge::StopNotifier>(edge::StopNotifier::Dependencies{
      loop, disk, state_, "/state", indexes, send, [this] { return !is_first_; }, [] {}});
}

void EdgeLink::start() { connect(); }

void EdgeLink::announce_stop() {
  const std::int64_t started = machine_.world().now_us();
  if (machine_.dice().percent(50)) return stops_->announce_stop(started, [] {});
  if (stops_->promise_stop(1) == 0) return;
  http::ClientRequest request;
  request.target = "?after=" + std::to_string(state_.log_cursor().to_global_seq(durable().seq)) +
                   "&started_ms=" + std::to_string(started);
  send_to_leader_(request);
}

void EdgeLink::connect() {
  if (state_.has_unsaved_events()) (void)state_.retry_journal_write();
  http::ClientRequest request;
  const std::string query = state_.event_stream_query_string(false);
  request.target = "/v1/stream" + query;
  http::append_field(request.fields, "Authorization", "Bearer " + std::string(kAdminToken));
  request.timeout_ms = 1500;
  request.idle_timeout_ms = 2000;
  pending_.clear();
  is_first_ = true;
  says_where_ = !query.empty();
  is_answered_ = false;
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [this](const http::ResponseHead& head) { is_answered_ = head.status == 200; };
  handlers.on_bytes = [this](std::string_view bytes) { on_bytes(bytes); };
  handlers.on_end = [this](const Result<void>&) { again(); };
  http::HttpClient& client = *clients_[machine_.dice().below(clients_.size())];
  stream_ = client.send_streaming(std::move(request), std::move(handlers));
}

void EdgeLink::again() { retry_.arm(machine_.dice().between(10, 200)); }

void EdgeLink::on_bytes(std::string_view bytes) {
  if (!is_answered_) return;
  pending_ += bytes;
  soon_.schedule();
}

void EdgeLink::mangle(std::vector<wire::ControlStreamEvent>& events) {
  Dice& dice = machine_.dice();
  const auto strikes = [&] { return dice.below(1000) < mangle_permille_; };
  // What a server begins its answer with stays where it is: who follows may rely on that.
  for (std::size_t i = is_first_ ? 1 : 0; i < events.size(); ++i) {
    if (strikes())
      events.insert(events.begin() + static_cast<std::ptrdiff_t>(i), wire::ControlStreamEvent(events[i]));
    if (i > 1 && strikes()) std::swap(events[i - 1], events[i]);
    if (!past_.empty() && strikes()) events.push_back(past_[dice.below(past_.size())]);
    if (strikes()) events.erase(events.begin() + static_cast<std::ptrdiff_t>(i));
  }
  for (const wire::ControlStreamEvent& event : events) {
    if (past_.size() < 64) past_.push_back(event);
  }
}

void EdgeLink::take_lines() {
  std::vector<wire::ControlStreamEvent> events;
  bool is_broken = false;
  std::size_t at = 0;
  for (std::size_t end = 0; (end = pending_.find('\n', at)) != std::string::npos; at = end + 1) {
    auto event = wire::parse_event(std::string_view(pending_).substr(at, end - at));
    if (!event) {
      is_broken = true;
      break;
    }
    events.push_back(*std::move(event));
  }
  pending_.erase(0, at);
  if (mangle_permille_ != 0) mangle(events);
  if (events.empty() && !is_broken) return;
  const edge::ControlState::ApplyResult taken = state_.apply_events(events, is_first_ && says_where_);
  is_first_ = false;
  stops_->on_events_applied();
  if (machine_.world().tells()) {
    machine_.world().tell(machine_.name() + " takes " + std::to_string(events.size()) +
                          " events: " + std::string(edge::name_of(taken.last_relation)) + ", is at " +
                          std::to_string(state_.durable_position().seq) +
                          (state_.journal_error().empty() ? "" : ", " + state_.journal_error()));
  }
  if (taken.all_applied && !is_broken && !state_.has_unsaved_events()) return;
  stream_.reset();
  again();
}

}  // namespace meridian::sim

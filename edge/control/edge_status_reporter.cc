#include "edge/control/edge_status_reporter.h"

#include <algorithm>
#include <utility>

#include "lib/http/message.h"
#include "lib/wire/json.h"
#include "lib/wire/parameters.h"

namespace meridian::edge {
namespace {

// A node that lags, or whose log was restored, may refuse an edge only because it lacks the edge's join.
bool knows_all_entries(const wire::Json& refusal, ControlState& state) {
  const auto number = [&](std::string_view name) {
    const wire::Json* const member = refusal.find(name);
    return member == nullptr ? std::nullopt : member->number();
  };
  return number("era") == state.log_cursor().log_era() &&
         number("seq") >= state.log_cursor().position().seq && state.retained_state().report() == nullptr;
}

}  // namespace

EdgeStatusReporter::EdgeStatusReporter(EventLoop& loop, ControlNodeClients& servers, ControlState& state,
                                       const Options& options,
                                       std::function<void(wire::EdgeStatusReport&)> fill, Logger logger,
                                       std::function<void(std::size_t)> reached, AcceptedCallback on_accepted)
    : loop_(loop),
      servers_(servers),
      state_(state),
      options_(options),
      fill_(std::move(fill)),
      logger_(std::move(logger)),
      reached_(std::move(reached)),
      on_accepted_(std::move(on_accepted)),
      regular_(loop,
               [this] {
                 send_report_to_all_nodes();
                 regular_.arm(options_.interval_ms);
               }),
      coalesce_timer_(loop, [this] { send_report_to_all_nodes(); }) {
  for (const std::size_t index : servers.in_use()) site_counts_.try_emplace(index, loop.now_ms());
  if (options.monitoring != nullptr) monitoring_.emplace(loop, servers, *options.monitoring, logger_);
}

EdgeStatusReporter::~EdgeStatusReporter() = default;

void EdgeStatusReporter::start() {
  is_started_ = true;
  nodes_.clear();
  set_expelled(false);
  schedule_report();
  regular_.arm(options_.interval_ms);
}

void EdgeStatusReporter::schedule_report() {
  if (is_started_ && !coalesce_timer_.is_armed()) coalesce_timer_.arm(kCoalesceMs);
}

void EdgeStatusReporter::send_report_to_all_nodes() {
  // Send reports only from the process that owns the journal. During an upgrade, the other process may not
  // have applied the same events.
  if (!state_.owns_journal()) return;
  servers_.align(nodes_);
  std::erase_if(site_counts_, [this](const auto& each) { return !nodes_.contains(each.first); });
  for (const auto& [index, node] : nodes_) {
    site_counts_.try_emplace(index, loop_.now_ms(), options_.count_sites);
    send_report(index);
  }
}

std::string EdgeStatusReporter::build_report_json(std::size_t index) {
  wire::EdgeStatusReport report;
  fill_(report);
  report.applied_seq = state_.durable_position().seq;
  report.chain = state_.durable_position().chain;
  report.epoch = state_.leader_epoch();
  report.era = state_.log_cursor().log_era();
  report.widened = state_.widened_purges();
  if (report.health_view) {
    report.health_view->next_report_within_ms = static_cast<std::uint64_t>(options_.interval_ms);
    report.health_view->nodes = static_cast<std::uint64_t>(
        std::ranges::count_if(nodes_, [](const auto& each) { return each.second.accepted_last; }));
  }
  site_counts_.at(index).add_to_report(report, options_.count_sites, loop_.now_ms());
  if (monitoring_) monitoring_->add_to_report(index, report);
  report.older_node = find_outdated_control_node(index);
  return serialize(report);
}

std::optional<wire::OutdatedControlNode> EdgeStatusReporter::find_outdated_control_node(
    std::size_t reader) const {
  std::optional<wire::OutdatedControlNode> oldest;
  for (const auto& [i, node] : nodes_) {
    const std::uint64_t format = node.log_format.value_or(wire::kLogFormat);
    if (i != reader && format < (oldest ? oldest->log_format : wire::kLogFormat))
      oldest = wire::OutdatedControlNode{servers_.url(i), format};
  }
  return oldest;
}

void EdgeStatusReporter::send_report(std::size_t index) {
  Node& node = nodes_[index];
  node.wants_more = node.running != nullptr;
  if (node.wants_more || loop_.now_ms() < node.not_before_ms) return;
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/edges/self/report";
  request.fields = servers_.request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = options_.timeout_ms;
  request.body = build_report_json(index);
  node.widened_up_to = state_.widened_purges().empty() ? 0 : state_.widened_purges().back().seq;
  node.running = servers_.client_at(index).send(
      std::move(request),
      [this, index](const Result<http::ClientResponse>& answer) { on_response(index, answer); });
}

void EdgeStatusReporter::on_response(std::size_t index, const Result<http::ClientResponse>& answer) {
  Node& node = nodes_[index];
  node.running.reset();
  const bool had_taken = std::exchange(node.accepted_last, answer && answer->status / 100 == 2);
  if (node.accepted_last) {
    ++counts_.sent;
    logged_rejection_.clear();
    // A node without its store still accepts an edge that the others have expelled.
    if (std::exchange(node.has_expelled, false)) set_expelled(false);
    node.log_format = wire::parse_number(answer->log_format).value_or(wire::kFirstLogFormat);
    state_.erase_widened_purges(node.widened_up_to);
    site_counts_.at(index).on_report_accepted();
    if (monitoring_) monitoring_->on_report_accepted(index, answer->body);
    if (!had_taken) reached_(index);
    if (on_accepted_) on_accepted_(index, answer->body);
  } else {
    ++counts_.failures;
    // An unreachable node keeps its last log format. Without one, the format is 0 (unknown), except at a
    // discovered address: no node of an older format could be discovered.
    constexpr std::uint64_t kLogFormatWithDiscovery = 4;
    const bool is_configured =
        std::ranges::contains(servers_.addresses().known().configured, servers_.url(index));
    if (!node.log_format) node.log_format = is_configured ? 0 : kLogFormatWithDiscovery;
    if (answer && answer->status == 403) on_rejection(node, *answer);
    // Back off after a 4xx, except for 429, which is transient.
    const bool is_refused = answer && answer->status / 100 == 4 && answer->status != 429;
    node.not_before_ms = loop_.now_ms() + (is_refused ? kRefusedPauseMs : options_.interval_ms);
  }
  if (std::exchange(node.wants_more, false)) schedule_report();
}

void EdgeStatusReporter::set_expelled(bool is_expelled) {
  if (std::exchange(is_expelled_, is_expelled) != is_expelled && options_.on_expelled)
    options_.on_expelled(is_expelled);
}

void EdgeStatusReporter::on_rejection(Node& node, const http::ClientResponse& answer) {
  const Result<wire::Json> problem = wire::Json::parse(answer.body);
  const wire::Json* const type = problem ? problem->find("type") : nullptr;
  const wire::Json* const detail = problem ? problem->find("detail") : nullptr;
  if (type == nullptr || detail == nullptr || !type->text().ends_with(":edge-unknown")) return;
  if (knows_all_entries(*problem, state_)) {
    node.has_expelled = true;
    set_expelled(true);
  }
  // Log each distinct reason once, not for every node and report.
  if (std::exchange(logged_rejection_, detail->text()) == detail->text()) return;
  logger_.error("this edge keeps serving, but gets no purges and configurations any more: " + detail->text());
}

}  // namespace meridian::edge

#include "edge/control/reporter.h"

#include <algorithm>
#include <utility>

#include "lib/http/message.h"
#include "lib/wire/json.h"
#include "lib/wire/parameters.h"

namespace meridian::edge {

Reporter::Reporter(EventLoop& loop, ControlServers& servers, ControlState& state, const Options& options,
                   std::function<void(wire::Report&)> fill, std::function<void(const std::string&)> say,
                   std::function<void(std::size_t)> reached, OnTaken on_taken)
    : loop_(loop),
      servers_(servers),
      state_(state),
      options_(options),
      fill_(std::move(fill)),
      say_(std::move(say)),
      reached_(std::move(reached)),
      on_taken_(std::move(on_taken)),
      nodes_(servers.size()),
      site_news_(servers.size(), SiteNews(loop.now_ms())),
      regular_(loop,
               [this] {
                 send_all();
                 regular_.arm(options_.interval_ms);
               }),
      soon_(loop, [this] { send_all(); }) {}

Reporter::~Reporter() = default;

void Reporter::start() {
  is_started_ = true;
  for (Node& node : nodes_) node = Node();
  soon();
  regular_.arm(options_.interval_ms);
}

void Reporter::soon() {
  if (is_started_ && !soon_.armed()) soon_.arm(kSoonMs);
}

void Reporter::send_all() {
  // Only who writes the journal speaks for this edge: the other process of an upgrade has not applied what it
  // says.
  if (!state_.owns()) return;
  for (std::size_t i = 0; i < nodes_.size(); ++i) send(i);
}

std::string Reporter::text(std::size_t index) {
  wire::Report report;
  fill_(report);
  report.applied_seq = state_.durable().seq;
  report.chain = state_.durable().chain;
  report.epoch = state_.epoch();
  report.era = state_.follower().era();
  report.widened = state_.widened();
  if (report.sight) {
    report.sight->again_ms = static_cast<std::uint64_t>(options_.interval_ms);
    report.sight->nodes = static_cast<std::uint64_t>(
        std::count_if(nodes_.begin(), nodes_.end(), [](const Node& node) { return node.has_taken; }));
  }
  site_news_[index].add_to(report, options_.count_sites, loop_.now_ms());
  report.older_node = older_node(index);
  return serialize(report);
}

std::optional<wire::OlderNode> Reporter::older_node(std::size_t reader) const {
  std::optional<wire::OlderNode> oldest;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    const std::uint64_t format = nodes_[i].log_format.value_or(wire::kLogFormat);
    if (i != reader && format < (oldest ? oldest->log_format : wire::kLogFormat))
      oldest = wire::OlderNode{servers_.url(i), format};
  }
  return oldest;
}

void Reporter::send(std::size_t index) {
  Node& node = nodes_[index];
  node.wants_more = node.running != nullptr;
  if (node.wants_more || loop_.now_ms() < node.not_before_ms) return;
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/edges/self/report";
  request.fields = servers_.fields();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = options_.timeout_ms;
  request.body = text(index);
  node.widened_up_to = state_.widened().empty() ? 0 : state_.widened().back().seq;
  node.running = servers_.at(index).send(
      std::move(request),
      [this, index](const Result<http::ClientResponse>& answer) { on_answer(index, answer); });
}

void Reporter::on_answer(std::size_t index, const Result<http::ClientResponse>& answer) {
  Node& node = nodes_[index];
  node.running.reset();
  const bool had_taken = std::exchange(node.has_taken, answer && answer->status / 100 == 2);
  if (node.has_taken) {
    ++counts_.sent;
    said_.clear();
    node.log_format = wire::parse_number(answer->log_format).value_or(wire::kFirstLogFormat);
    state_.forget_widened(node.widened_up_to);
    site_news_[index].on_taken();
    if (!had_taken) reached_(index);
    if (on_taken_) on_taken_(index, answer->body);
  } else {
    ++counts_.failures;
    // A node that is away keeps the format that it has named.
    if (!node.log_format) node.log_format = 0;
    if (answer && answer->status == 403) tell_refusal(*answer);
    // But for 429, which is over in a moment.
    const bool is_refused = answer && answer->status / 100 == 4 && answer->status != 429;
    node.not_before_ms = loop_.now_ms() + (is_refused ? kRefusedPauseMs : options_.interval_ms);
  }
  if (std::exchange(node.wants_more, false)) soon();
}

// Once for each reason, not for each node and report.
void Reporter::tell_refusal(const http::ClientResponse& answer) {
  const Result<wire::Json> problem = wire::Json::parse(answer.body);
  const wire::Json* const type = problem ? problem->find("type") : nullptr;
  const wire::Json* const detail = problem ? problem->find("detail") : nullptr;
  if (type == nullptr || detail == nullptr || !type->text().ends_with(":edge-unknown")) return;
  if (std::exchange(said_, detail->text()) == detail->text()) return;
  say_("this edge keeps serving, but gets no purges and configurations any more: " + detail->text());
}

}  // namespace meridian::edge

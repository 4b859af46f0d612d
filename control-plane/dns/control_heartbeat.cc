#include "control-plane/dns/control_heartbeat.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <utility>

#include "control-plane/dns/control_clients.h"
#include "lib/base/full_disk.h"
#include "lib/base/logger.h"
#include "lib/base/version.h"
#include "lib/wire/json.h"

namespace meridian::name_server {
namespace {

constexpr std::int64_t kMinPauseMs = 200;

std::string host_name_for_heartbeat() {
  std::array<char, 256> name{};
  return gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace

Result<std::unique_ptr<ControlHeartbeat>> ControlHeartbeat::create(
    EventLoop& loop, const config::DnsControlConfig& config, std::shared_ptr<ControlNodeAddresses> addresses,
    std::function<wire::NameServerReport()> make_report, ChallengeCallback on_challenges,
    ReportCallback on_reports) {
  std::unique_ptr<ControlHeartbeat> self(new ControlHeartbeat(loop, config, std::move(make_report)));
  self->on_challenges_ = std::move(on_challenges);
  self->on_reports_ = std::move(on_reports);
  auto clients = make_control_clients(loop, *self->resolver_, config, std::move(addresses));
  if (!clients) return Failure(clients.error());
  self->clients_ = *std::move(clients);
  static_cast<void>(reload_api_token(config, *self->clients_));
  self->timer_.arm(1);
  return self;
}

ControlHeartbeat::ControlHeartbeat(EventLoop& loop, const config::DnsControlConfig& config,
                                   std::function<wire::NameServerReport()> make_report)
    : loop_(loop),
      config_(config),
      make_report_(std::move(make_report)),
      resolver_(Resolver::create(loop, {})),
      timer_(loop, [this] { send_heartbeats(); }) {}

void ControlHeartbeat::send_soon() {
  urgent_until_ms_ = loop_.now_ms() + kIntervalMs;
  timer_.arm(std::max<std::int64_t>(sent_ms_ + kMinPauseMs - loop_.now_ms(), 1));
}

void ControlHeartbeat::send_heartbeats() {
  sent_ms_ = loop_.now_ms();
  timer_.arm(sent_ms_ < urgent_until_ms_ ? kMinPauseMs : kIntervalMs);
  static_cast<void>(reload_api_token(config_, *clients_));
  wire::NameServerReport report = make_report_();
  report.host = host_name_for_heartbeat();
  report.started_ms = started_ms_;
  report.sent_ms = loop_.wall_ms();
  report.version = build_version();
  if (registry_ != nullptr) impairments_.poll(*registry_, loop_.now_ms());
  for (const stats::ImpairmentRule* const rule : impairments_.impairments())
    report.impairments.emplace_back(rule->cause);
  if (is_disk_full(config_.data_folder))
    report.impairments.emplace_back(
        "the disk of the data folder is full, so the name server would restart with an older state");
  for (const auto& [index, node] : nodes_) {
    if (!std::ranges::contains(clients_->in_use(), index))
      on_reports_(index, std::vector<wire::RelayedReport>());
  }
  clients_->align(nodes_);
  for (auto& [index, node] : nodes_) {
    if (loop_.now_ms() < node.next_ms) continue;
    node.next_ms = INT64_MAX;
    http::ClientRequest request;
    request.method = "POST";
    request.target = "/v1/name-servers/report";
    if (node.challenge_revision != 0)
      request.target += "?challenges=" + std::to_string(node.challenge_revision);
    request.fields = clients_->request_headers();
    http::append_field(request.fields, "Content-Type", "application/json");
    request.body = serialize(report);
    request.timeout_ms = config_.timeout_ms;
    node.request = clients_->client_at(index).send(
        std::move(request),
        [this, index](const Result<http::ClientResponse>& response) { on_response(index, response); });
  }
}

void ControlHeartbeat::on_response(std::size_t index, const Result<http::ClientResponse>& response) {
  ControlNode& node = nodes_[index];
  node.next_ms = response && response->status == 404 ? loop_.now_ms() + kRefusedPauseMs : 0;
  const bool is_refusing = response && response->status == 403;
  if (!std::exchange(node.is_refusing, is_refusing) && is_refusing) {
    const Result<wire::Json> problem = wire::Json::parse(response->body);
    const wire::Json* const detail = problem ? problem->find("detail") : nullptr;
    process_logger().warning("a control node refuses the heartbeat: " +
                             (detail == nullptr ? "403" : detail->text()));
  }
  if (response && response->status / 100 == 2) {
    node.answered_ms = loop_.now_ms();
    node.challenges.clear();
    const Result<wire::Json> json = wire::Json::parse(response->body);
    const wire::Json* const revision = json ? json->find("revision") : nullptr;
    node.challenge_revision = revision == nullptr ? 0 : revision->number().value_or(0);
    if (const wire::Json* const values = json ? json->find("values") : nullptr) {
      for (const wire::Json& value : values->items()) {
        if (node.challenges.size() < kMaxChallengesPerNode) node.challenges.push_back(value.text());
      }
    }
    if (const wire::Json* const restored = json ? json->find("restored") : nullptr) {
      for (const wire::Json& region : restored->items()) on_restored_(region.text());
    }
    if (const auto scrape = json ? http::ScrapeRequest::find_in(*json) : std::nullopt; scrape && renderer_) {
      renderer_->request_page(scrape->format, [this, index, scrape = *scrape](const http::MetricsPage& page) {
        nodes_[index].metrics_upload = clients_->client_at(index).send(
            scrape.make_upload(page, clients_->request_headers()), [](const auto&) {});
      });
    }
    on_reports_(index, json ? wire::read_relayed_reports(*json) : std::nullopt);
  } else {
    on_reports_(index, std::vector<wire::RelayedReport>());
    if (loop_.now_ms() - node.answered_ms > kChallengeLifeMs) {
      node.challenges.clear();
      node.challenge_revision = 0;
    }
  }
  std::set<std::string> all;
  for (const ControlNode& each : nodes_ | std::views::values)
    all.insert(each.challenges.begin(), each.challenges.end());
  if (all == challenges_) return;
  challenges_ = std::move(all);
  on_challenges_(challenges_);
}

}  // namespace meridian::name_server

#include "edge/control/monitoring_link.h"

#include <optional>
#include <utility>

#include "lib/recovery/separate_records.h"

namespace meridian::edge {

MonitoringLink::MonitoringLink(EventLoop& loop, ControlNodeClients& servers, MonitoringEndpoint& edge,
                               const Logger& logger)
    : loop_(loop),
      servers_(servers),
      edge_(edge),
      hold_reporter_({loop, servers,
                      [this](const recovery::HoldAnswer& answer) {
                        if (!answer.released.empty()) hold_ = BlockHold::kReleased;
                      },
                      logger}),
      timer_(loop, [this] { collect_digests(); }) {
  collect_digests();
}

// The timer empties the workers' queue while no reports are sent.
void MonitoringLink::collect_digests() {
  constexpr std::int64_t kMaxPauseMs = 2000;
  timer_.arm(kMaxPauseMs);
  servers_.align(nodes_);
  for (const wire::SiteDigests& digests : edge_.take_digests()) {
    for (auto& [index, node] : nodes_) node.digests.add(digests, loop_.now_ms());
  }
}

void MonitoringLink::add_to_report(std::size_t node, wire::EdgeStatusReport& report) {
  collect_digests();
  nodes_[node].digests.add_to_report(report, loop_.now_ms());
  report.blocks_revision = edge_.current_blocks().revision;
}

void MonitoringLink::on_report_accepted(std::size_t node, std::string_view body) {
  nodes_[node].digests.on_report_accepted();
  const Result<wire::Json> json = wire::Json::parse(body);
  if (!json) return;
  if (const wire::Json* const member = json->find("blocks")) {
    const Result<wire::BlockSet> blocks = wire::parse_block_set(*member);
    if (blocks && blocks->revision > edge_.current_blocks().revision) apply_blocks(*blocks);
  }
  if (const wire::Json* const member = json->find("restored_blocks")) {
    const Result<wire::BlockSet> blocks = wire::parse_block_set(*member);
    if (blocks && blocks->revision < edge_.current_blocks().revision) on_restored_blocks(*blocks);
  }
  const std::optional<http::ScrapeRequest> scrape = http::ScrapeRequest::find_in(*json);
  if (!scrape) return;
  edge_.render_metrics(scrape->format, [this, &loop = loop_, node, scrape = *scrape,
                                        token = cancellation_.token()](const http::MetricsPage& page) {
    loop.post([this, node, scrape, token, page] {
      if (!token.is_cancelled()) upload_metrics(node, scrape, page);
    });
  });
}

void MonitoringLink::apply_blocks(const wire::BlockSet& blocks) {
  edge_.set_blocks(blocks);
  hold_ = BlockHold::kNone;
  hold_reporter_.set_report(nullptr);
}

void MonitoringLink::on_restored_blocks(const wire::BlockSet& blocks) {
  if (hold_ == BlockHold::kReleased) return apply_blocks(blocks);
  if (std::exchange(hold_, BlockHold::kHeld) == BlockHold::kHeld) return;
  recovery::Records records = {{recovery::kBlocksKey, wire::to_json_object(edge_.current_blocks())}};
  // A revision is the sum of an era and a sequence number, and so identifies the lost entry by itself.
  hold_reporter_.set_report(std::make_shared<const recovery::HoldReport>(recovery::HoldReport{
      {.era = edge_.current_blocks().revision}, recovery::digest_of(records), std::move(records)}));
}

void MonitoringLink::upload_metrics(std::size_t node, const http::ScrapeRequest& scrape,
                                    const http::MetricsPage& page) {
  constexpr std::size_t kMaxUploads = 4;
  auto& uploads = nodes_[node].uploads;
  if (uploads.size() == kMaxUploads) uploads.pop_front();
  uploads.push_back(servers_.client_at(node).send(scrape.make_upload(page, servers_.request_headers()),
                                                  [](const auto&) {}));
}

}  // namespace meridian::edge

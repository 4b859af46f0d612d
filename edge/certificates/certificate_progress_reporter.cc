#include "edge/certificates/certificate_progress_reporter.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "lib/acme/messages.h"
#include "lib/wire/json.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kReportsPerRoll = 5;

}  // namespace

CertificateProgressReporter::CertificateProgressReporter(Dependencies parts)
    : deps_(std::move(parts)),
      again_ms_(kReportsPerRoll * deps_.link.report_interval_ms),
      timer_(deps_.loop, [this] {
        timer_.arm(again_ms_);
        deps_.servers.align(nodes_);
        for (const auto& [index, node] : nodes_) send_report(index);
      }) {
  deps_.servers.align(nodes_);
  schedule_report();
}

bool CertificateProgressReporter::nodes_support_acme() const {
  return !deps_.holding.thumbprint.empty() ||
         std::ranges::all_of(nodes_ | std::views::values, &Node::supports_acme);
}

bool CertificateProgressReporter::nodes_support_private_names() const {
  return std::ranges::all_of(nodes_ | std::views::values, &Node::supports_private_names);
}

std::string CertificateProgressReporter::acme_unsupported_reason() const {
  if (nodes_support_acme()) return {};
  const auto found =
      std::ranges::find_if(nodes_, [](const auto& each) { return !each.second.obstacle.empty(); });
  return found == nodes_.end() ? "" : acme::sanitize_text(found->second.obstacle);
}

void CertificateProgressReporter::send_report(std::size_t index) {
  Node& node = nodes_[index];
  node.wants_more = node.running != nullptr;
  if (node.wants_more) return;
  http::ClientRequest request;
  request.method = "POST";
  request.target = kRoute;
  request.fields = deps_.servers.request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = deps_.link.timeout_ms;
  const StreamPosition& holding = deps_.holding;
  wire::JsonWriter writer(request.body);
  writer.begin_object().key("has").begin_object().key("era").number(holding.era);
  writer.key("revision").number(holding.revision).key("thumbprint").string(holding.thumbprint);
  writer.key("waits_for")
      .string(acme_unsupported_reason())
      .key("again_ms")
      .integer(again_ms_)
      .end_object()
      .end_object();
  node.running = deps_.servers.client_at(index).send(
      std::move(request),
      [this, index](const Result<http::ClientResponse>& response) { on_response(index, response); });
}

// Records from the response whether the control node supports ACME. An unreachable node keeps its last known
// state.
void CertificateProgressReporter::on_response(std::size_t index,
                                              const Result<http::ClientResponse>& response) {
  const std::string before = acme_unsupported_reason();
  const bool could_ask = nodes_support_acme();
  Node& node = nodes_[index];
  node.running.reset();
  const std::string name = "the control node " + deps_.servers.url(index);
  if (response && response->status == 200) {
    node.supports_acme = true;
    const Result<wire::Json> json = wire::Json::parse(response->body);
    node.supports_private_names = json && json->find("private_names") != nullptr;
    node.obstacle.clear();
  } else if (response && response->status == 404) {
    node.supports_acme = false;
    node.obstacle = name + " runs a release that does not support `acme`; upgrade it";
  } else if (!node.supports_acme && node.obstacle.empty()) {
    node.obstacle = name +
                    " has not confirmed that it supports `acme`; start it with the cluster key, or remove it "
                    "from `control.servers`";
  }
  if (const std::string now = acme_unsupported_reason(); now != before) {
    if (!now.empty()) deps_.logger.warning("the fleet orders no certificates yet: " + now);
    schedule_report();
  }
  if (node.wants_more) send_report(index);
  if (!could_ask && nodes_support_acme()) deps_.opened();
}

}  // namespace meridian::edge

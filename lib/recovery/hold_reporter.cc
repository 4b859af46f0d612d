#include "lib/recovery/hold_reporter.h"

#include <utility>

#include "lib/recovery/separate_records.h"

namespace meridian::recovery {

HoldReporter::HoldReporter(Dependencies deps)
    : deps_(std::move(deps)), timer_(deps_.loop, [this] { send_to_idle_nodes(); }) {}

void HoldReporter::set_report(std::shared_ptr<const HoldReport> report) {
  if (report == report_) return;
  if (report_ == nullptr)
    deps_.logger.warning(
        "the control plane's log has lost entries, so the newer state stays in use; see `meridian recovery`");
  const std::shared_ptr<const HoldReport> last = std::exchange(report_, std::move(report));
  requests_.clear();
  if (report_ != nullptr) return timer_.arm(1);
  timer_.cancel();
  deps_.logger.info("the control plane's state is in use again");
  // A node does not notice by itself that later entries have ended the hold. Only events can do that.
  if (!separate_key_of(*last->records).empty()) return;
  for (const std::size_t node : deps_.nodes.in_use()) send(node, {last->mark, digest_of({}), Records()});
}

void HoldReporter::send_to_idle_nodes() {
  timer_.arm(kIntervalMs);
  for (const std::size_t node : deps_.nodes.in_use()) {
    if (requests_[node] == nullptr) send(node, {report_->mark, report_->digest, std::nullopt});
  }
}

void HoldReporter::send(std::size_t node, const HoldReport& report) {
  const bool with_records = report.records.has_value();
  http::ClientRequest request;
  request.method = "POST";
  request.target = kReportPath;
  request.fields = deps_.nodes.request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = with_records ? 60'000 : 5000;
  request.body = serialize(report);
  requests_[node] = deps_.nodes.client_at(node).send(
      std::move(request), [this, node, with_records](const Result<http::ClientResponse>& response) {
        on_response(node, with_records, response);
      });
}

void HoldReporter::on_response(std::size_t node, bool had_records,
                               const Result<http::ClientResponse>& response) {
  requests_[node].reset();
  if (!response || report_ == nullptr) return;
  if (response->status != 200 && std::exchange(logged_status_, response->status) != response->status) {
    const wire::Json problem = parse_record(response->body);
    deps_.logger.warning("a control node refuses the report of the newer state: " +
                         member_of(problem, "detail").text());
  }
  const Result<HoldAnswer> answer = parse_hold_answer(response->body);
  if (!answer) return;
  if (!answer->wants_records) return deps_.on_answer(*answer);
  if (!had_records) send(node, *report_);
}

}  // namespace meridian::recovery

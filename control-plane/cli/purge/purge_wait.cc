// Polls a purge's receipt until every edge has applied the purge.
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <map>

#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "control-plane/cli/purge/purge_commands.h"
#include "lib/base/clock.h"

namespace meridian::cli {
namespace {

constexpr std::int64_t kPollIntervalMs = 100;
// Extra wait for object counts. An edge acknowledges a purge at once, but needs up to half a second to count
// the purged objects, and sends the count in its next report.
constexpr std::int64_t kObjectCountWaitMs = 1800;
constexpr std::size_t kBarWidth = 30;

std::uint64_t json_member_number(const wire::Json& json, std::string_view name) {
  const wire::Json* const value = json.find(name);
  return value == nullptr ? 0 : value->number().value_or(0);
}

const std::vector<wire::Json>& receipt_edges(const wire::Json& receipt) {
  static const std::vector<wire::Json> kNone;
  const wire::Json* const edges = receipt.find("edges");
  return edges == nullptr ? kNone : edges->items();
}

// Formats a count with its noun, such as "1 edge" or "2 edges".
std::string format_count(std::uint64_t count, const std::string& what) {
  return std::to_string(count) + " " + what + (count == 1 ? "" : "s");
}

bool have_all_counted(const wire::Json& receipt) {
  const std::vector<wire::Json>& edges = receipt_edges(receipt);
  return std::all_of(edges.begin(), edges.end(),
                     [](const wire::Json& edge) { return json_member_number(edge, "objects") > 0; });
}

std::string format_stopped_edges(const wire::Json& receipt) {
  const wire::Json* const stopped = receipt.find("stopped");
  if (stopped == nullptr) return "";
  std::string names;
  for (const wire::Json& name : stopped->items()) names.append(names.empty() ? "" : ", ").append(name.text());
  return "stopped, and will apply the purge before serving from the cache again: " + names + "\n";
}

// Redraws the progress bars in place on a terminal.
class ProgressBars {
 public:
  void draw(const wire::Json& receipt) {
    std::string text = format_region_progress_bars(receipt);
    if (text == drawn_) return;
    if (lines_ > 0) std::printf("\x1b[%zuA\x1b[J", lines_);
    lines_ = static_cast<std::size_t>(std::count(text.begin(), text.end(), '\n'));
    std::fwrite(text.data(), 1, text.size(), stdout);
    std::fflush(stdout);
    drawn_ = std::move(text);
  }

 private:
  std::string drawn_;
  std::size_t lines_ = 0;
};

}  // namespace

bool is_receipt_complete(const wire::Json& receipt) {
  const wire::Json* const complete = receipt.find("complete");
  return complete != nullptr && complete->as_bool();
}

std::string format_pending_edges(const wire::Json& receipt) {
  std::string names;
  std::size_t count = 0;
  for (const wire::Json& edge : receipt_edges(receipt)) {
    if (json_member_text(edge, "state") == "applied" || ++count > 10) continue;
    names.append(names.empty() ? "" : ", ")
        .append(json_member_text(edge, "edge") + " (" + json_member_text(edge, "state") + ")");
  }
  return names + (count > 10 ? " and " + std::to_string(count - 10) + " more" : "");
}

std::string format_region_progress_bars(const wire::Json& receipt) {
  struct Region {
    std::size_t edges = 0, applied = 0;
    std::uint64_t objects = 0;
  };
  std::map<std::string, Region> regions;
  for (const wire::Json& edge : receipt_edges(receipt)) {
    Region& region = regions[json_member_text(edge, "region")];
    ++region.edges;
    region.applied += json_member_text(edge, "state") == "applied" ? 1 : 0;
    region.objects += json_member_number(edge, "objects");
  }
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, region] : regions) {
    const std::size_t full = region.applied * kBarWidth / region.edges;
    rows.push_back({name, "[" + std::string(full, '#') + std::string(kBarWidth - full, '.') + "]",
                    std::to_string(region.applied) + " of " + format_count(region.edges, "edge") + ", " +
                        format_count(region.objects, "object")});
  }
  return format_table(rows);
}

std::string format_purge_receipt(const wire::Json& receipt, bool is_soft) {
  const std::string stopped = format_stopped_edges(receipt);
  if (receipt_edges(receipt).empty())
    return stopped.empty() ? "no edge has joined the cluster yet, so there is none to wait for\n" : stopped;
  std::vector<std::vector<std::string>> rows = {{"EDGE", "REGION", "STATE", "APPLIED AT (UTC)", "OBJECTS"}};
  for (const wire::Json& edge : receipt_edges(receipt)) {
    const auto applied_ms = static_cast<std::int64_t>(json_member_number(edge, "applied_ms"));
    std::string when;
    if (applied_ms != 0) {
      const std::string ms = std::to_string(applied_ms % 1000);
      when = format_utc_time(applied_ms) + "." + std::string(3 - ms.size(), '0') + ms;
    }
    rows.push_back({json_member_text(edge, "edge"), json_member_text(edge, "region"),
                    json_member_text(edge, "state"), when, json_member_text(edge, "objects")});
  }
  const std::uint64_t objects = json_member_number(receipt, "objects");
  const std::string seq = json_member_text(receipt, "seq");
  std::string hits = format_count(objects, "object") + " hit so far\n";
  if (objects == 0) {
    hits = "no stored object hit yet\n";
    hits +=
        is_soft ? "Edges count a stale object when they renew it" : "Edges are still searching their storage";
    hits += "; GET /v1/purges/" + seq + " shows the count later.\n";
  }
  return format_table(rows) + "seq " + seq + ": applied by " + json_member_text(receipt, "applied") + " of " +
         format_count(json_member_number(receipt, "total"), "edge") + ", " + hits + stopped;
}

Result<wire::Json> wait_for_purge_receipt(ApiSession& session, const CliOptions& options, std::uint64_t seq) {
  const std::string target = "/v1/purges/" + std::to_string(seq);
  const bool is_terminal = !options.json && ::isatty(STDOUT_FILENO) == 1;
  ProgressBars bars;
  std::int64_t counted_by_ms = 0;
  Result<wire::Json> latest = session.request_json("GET", target);
  while (true) {
    if (latest && is_terminal) bars.draw(*latest);
    if (session.is_past_deadline()) return latest;
    if (latest && is_receipt_complete(*latest)) {
      const std::int64_t now_ms = system_clock().mono_ms();
      if (counted_by_ms == 0) counted_by_ms = now_ms + kObjectCountWaitMs;
      // Stop waiting for the edges' counts of purged objects in two cases:
      // - The purge is soft. Its counts grow only as clients request the objects again.
      // - The output is not a terminal, and every edge has reported a nonzero count.
      const bool is_enough = options.soft || (!is_terminal && have_all_counted(*latest));
      if (is_enough || now_ms >= counted_by_ms) return latest;
    }
    session.sleep_ms(kPollIntervalMs);
    Result<wire::Json> next = session.request_json("GET", target);
    if (next && latest && next->find("era") != nullptr && latest->find("era") != nullptr &&
        json_member_number(*next, "era") != json_member_number(*latest, "era"))
      return make_user_error("the log has been replaced since, and may have lost the purge; repeat it");
    // Keep the previous receipt if this poll failed.
    if (next || !latest) latest = std::move(next);
  }
}

}  // namespace meridian::cli

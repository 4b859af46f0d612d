#include "control-plane/api/purge/purge_receipt_routes.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "control-plane/api/routes.h"
#include "control-plane/api/server/tenant_share.h"
#include "control-plane/cluster/edge_stops.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

// Maximum time that send_progress_to_all_clients() spends sending purge progress before it yields to the
// event loop. It then pauses for kUpdatePauseFactor times the time spent: 45 ms after 5 ms.
constexpr std::int64_t kMaxUpdateMs = 5;
constexpr std::int64_t kUpdatePauseFactor = 9;
constexpr std::int64_t kMinUpdatePauseMs = 20;

}  // namespace

PurgeReceiptRoutes::PurgeReceiptRoutes(EventLoop& loop, ClusterLog& log, EdgeReports& reports)
    : loop_(loop), log_(log), reports_(reports), timer_(loop, [this] { send_progress_to_all_clients(); }) {
  reports_.add_observer(*this);
}

PurgeReceiptRoutes::~PurgeReceiptRoutes() {
  reports_.remove_observer(*this);
  for (auto& [call, follower] : followers_) call->set_stream_callbacks(nullptr, nullptr);
}

std::string_view PurgeReceiptRoutes::purge_stage_name(Stage stage) {
  constexpr std::array<std::string_view, 4> kNames = {"applied", "waiting", "late", "unreachable"};
  return kNames[static_cast<std::size_t>(stage)];
}

void PurgeReceiptRoutes::ReceiptTotals::add(const EdgeProgress& line) {
  ++edges;
  objects += line.objects;
  switch (line.stage) {
    case Stage::kApplied:
      ++applied;
      break;
    case Stage::kWaiting:
      ++waiting;
      break;
    case Stage::kLate:
      ++late;
      break;
    case Stage::kUnreachable:
      ++unreachable;
  }
}

void PurgeReceiptRoutes::ReceiptTotals::write(wire::JsonWriter& to) const {
  to.key("total").number(edges).key("applied").number(applied).key("waiting").number(waiting);
  to.key("late").number(late).key("unreachable").number(unreachable).key("objects").number(objects);
  to.key("complete").boolean(is_complete());
}

PurgeReceiptRoutes::EdgeProgress PurgeReceiptRoutes::edge_purge_progress(const EdgeRecord& edge,
                                                                         std::uint64_t seq) const {
  const std::int64_t now_ms = loop_.now_ms();
  const EdgeReports::EdgeStatus* const known = reports_.find(edge.name);
  EdgeProgress line;
  if (known != nullptr) {
    const auto hits = known->purged_objects.find(seq);
    if (hits != known->purged_objects.end()) line.objects = hits->second;
  }
  // If the edge has acknowledged the purge, report it as applied, even if the edge has since stopped
  // reporting.
  if (known != nullptr && known->has_applied_entry(seq)) {
    line.stage = Stage::kApplied;
  } else if (reports_.has_stopped_reporting(edge.name, now_ms)) {
    line.stage = Stage::kUnreachable;
  } else if (reports_.expected_applied_seq(now_ms) >= seq) {
    line.stage = Stage::kLate;
  }
  return line;
}

bool PurgeReceiptRoutes::has_stopped_before(const EdgeRecord& edge, std::uint64_t seq) const {
  return is_edge_stopped(edge, reports_) && edge_purge_progress(edge, seq).stage != Stage::kApplied;
}

void PurgeReceiptRoutes::write_edge_progress_json(const EdgeRecord& edge, std::uint64_t seq,
                                                  const EdgeProgress& line, wire::JsonWriter& to) const {
  to.begin_object().key("edge").string(edge.name).key("region").string(edge.region);
  to.key("state").string(purge_stage_name(line.stage)).key("objects").number(line.objects);
  if (const EdgeReports::EdgeStatus* const known = reports_.find(edge.name)) {
    to.key("applied_seq").number(known->report.applied_seq);
    if (const auto applied_ms = known->entry_applied_at_ms(seq); applied_ms && line.stage == Stage::kApplied)
      to.key("applied_ms").integer(*applied_ms);
    to.key("heard_ms").integer(known->received_wall_ms);
  }
  to.end_object();
}

void PurgeReceiptRoutes::handle(RouteId, const ApiRequest& request) {
  const auto seq = wire::parse_number(request.id);
  const QueryParam follow = parse_query_param(request.query, "follow");
  const bool follows = follow.value.value_or("false") == "true";
  if (!seq || *seq == 0 || follow.is_malformed || (follow.value && !follows && *follow.value != "false"))
    return request.respond(problem_response(
        400, "query",
        "The path must end in the seq of an entry, as in /v1/purges/120; the query may have follow=true."));
  if (*seq > log_.state()->last_applied_seq())
    return request.respond(problem_response(404, "no-such-entry", "The log has no entry with this seq yet."));
  const wire::RetainedPurge* const purge = log_.state()->find_purge(*seq);
  if (request.token.is_site_scoped() && (purge == nullptr || !request.token.allows_all_sites(purge->sites)))
    return request.respond(
        problem_response(403, "site", "This entry is not a recent purge of the token's sites."));
  const bool is_lines = follows && request.call->request().method != http::Method::kHead;
  Follower follower{request.call, *seq, tenant_of(request.token)};
  if (is_lines && !has_place_for(follower.tenant, followers_, kMaxFollowers,
                                 [](const auto& each) { return each.second.tenant; }))
    return request.respond(problem_response(
        503, "overloaded",
        "Too many clients follow receipts on this node. Ask another node, or leave out follow=true."));
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object()
      .key("seq")
      .number(*seq)
      .key("era")
      .number(log_.state()->era())
      .key("edges")
      .begin_array();
  ReceiptTotals sum;
  std::vector<std::string_view> stopped;
  for (const auto& [name, edge] : log_.state()->membership().edges()) {
    if (!edge.has_joined()) continue;
    if (has_stopped_before(edge, *seq)) {
      stopped.push_back(name);
      continue;
    }
    const EdgeProgress line = edge_purge_progress(edge, *seq);
    sum.add(line);
    write_edge_progress_json(edge, *seq, line, writer);
    follower.last_sent[name] = line;
  }
  writer.end_array();
  if (!stopped.empty()) {
    writer.key("stopped").begin_array();
    for (const std::string_view name : stopped) writer.string(name);
    writer.end_array();
  }
  sum.write(writer);
  writer.end_object();
  text += '\n';
  if (!is_lines) {
    ApiResponse answer;
    answer.body = std::move(text);
    return request.respond(answer);
  }
  ApiCall* const key = request.call.get();
  request.call->set_stream_callbacks(nullptr, [this, key] { followers_.erase(key); });
  request.call->begin_ndjson_stream();
  request.call->send_ndjson_line(SharedBytes::copy_of(text));
  Follower& kept = followers_.insert_or_assign(key, std::move(follower)).first->second;
  if (!timer_.is_armed()) timer_.arm(kUpdateIntervalMs);
  end_stream_if_complete(kept, sum);
}

PurgeReceiptRoutes::EdgeProgress PurgeReceiptRoutes::send_progress_if_changed(Follower& follower,
                                                                              const EdgeRecord& edge) {
  const EdgeProgress line = edge_purge_progress(edge, follower.seq);
  const auto previous = follower.last_sent.find(edge.name);
  if (previous != follower.last_sent.end() && previous->second == line) return line;
  // Skip a slow client; it gets the latest state once its send queue has drained.
  if (follower.call->queued_bytes() >= http::Exchange::kHighWater)
    return previous == follower.last_sent.end() ? EdgeProgress() : previous->second;
  follower.last_sent[edge.name] = line;
  std::string text;
  wire::JsonWriter writer(text);
  write_edge_progress_json(edge, follower.seq, line, writer);
  follower.call->send_ndjson_line(SharedBytes::copy_of(text + "\n"));
  return line;
}

void PurgeReceiptRoutes::send_progress_to_client(Follower& follower) {
  if (follower.has_ended) return;
  ReceiptTotals sum;
  for (const auto& [name, edge] : log_.state()->membership().edges()) {
    if (edge.has_joined() && !has_stopped_before(edge, follower.seq))
      sum.add(send_progress_if_changed(follower, edge));
  }
  end_stream_if_complete(follower, sum);
}

void PurgeReceiptRoutes::end_stream_if_complete(Follower& follower, const ReceiptTotals& sum) {
  if (!sum.is_complete()) return;
  follower.has_ended = true;
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("seq").number(follower.seq);
  sum.write(writer);
  writer.end_object();
  follower.call->send_ndjson_line(SharedBytes::copy_of(text + "\n"));
  follower.call->end_ndjson_stream();
}

void PurgeReceiptRoutes::on_report(const std::string&) {
  // Only the first edge report since send_progress_to_all_clients() last ran rearms the timer. Otherwise a
  // steady flow of reports would postpone the next run forever.
  if (followers_.empty() || std::exchange(has_new_report_, true)) return;
  timer_.arm(next_update_ms_ - loop_.clock().mono_ms());
}

// Sends followers the changes caused by new reports and by timeouts (an edge has become late or unreachable).
void PurgeReceiptRoutes::send_progress_to_all_clients() {
  has_new_report_ = false;
  const std::int64_t began_ms = loop_.clock().mono_ms();
  std::int64_t took_ms = 0;
  auto each = followers_.upper_bound(last_);
  for (; each != followers_.end() && took_ms < kMaxUpdateMs; ++each) {
    last_ = each->first;
    send_progress_to_client(each->second);
    took_ms = loop_.clock().mono_ms() - began_ms;
  }
  const std::int64_t pause_ms = std::max(kMinUpdatePauseMs, kUpdatePauseFactor * took_ms);
  next_update_ms_ = began_ms + took_ms + pause_ms;
  const bool is_round = each == followers_.end();
  if (is_round) last_ = nullptr;
  if (!followers_.empty()) timer_.arm(is_round ? std::max(kUpdateIntervalMs, pause_ms) : pause_ms);
}

void PurgeReceiptRoutes::end_all_streams() {
  for (auto& [call, follower] : followers_) {
    call->set_stream_callbacks(nullptr, nullptr);
    call->end_ndjson_stream();
  }
  followers_.clear();
}

}  // namespace meridian::control

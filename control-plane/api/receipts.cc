#include "control-plane/api/receipts.h"

#include <algorithm>
#include <array>
#include <utility>

#include "control-plane/api/routes.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

// After working this long, a round pauses for kLookPause times as long, so that others get the loop.
constexpr std::int64_t kMostLookMs = 5;
constexpr std::int64_t kLookPause = 9;
constexpr std::int64_t kLeastLookPauseMs = 20;

}  // namespace

Receipts::Receipts(EventLoop& loop, ClusterLog& log, EdgeReports& reports)
    : loop_(loop), log_(log), reports_(reports), timer_(loop, [this] { look(); }) {
  reports_.observe(*this);
}

Receipts::~Receipts() {
  reports_.forget(*this);
  for (auto& [call, follower] : followers_) call->follow(nullptr, nullptr);
}

std::string_view Receipts::name_of(Stage stage) {
  constexpr std::array<std::string_view, 4> kNames = {"applied", "waiting", "late", "unreachable"};
  return kNames[static_cast<std::size_t>(stage)];
}

void Receipts::Sum::add(const Line& line) {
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

void Receipts::Sum::write(wire::JsonWriter& to) const {
  to.key("total").number(edges).key("applied").number(applied).key("waiting").number(waiting);
  to.key("late").number(late).key("unreachable").number(unreachable).key("objects").number(objects);
  to.key("complete").flag(is_complete());
}

Receipts::Line Receipts::line_of(const EdgeRecord& edge, std::uint64_t seq) const {
  const std::int64_t now_ms = loop_.now_ms();
  const EdgeReports::Known* const known = reports_.find(edge.name);
  Line line;
  if (known != nullptr) {
    const auto hits = known->hits.find(seq);
    if (hits != known->hits.end()) line.objects = hits->second;
  }
  // An acknowledged entry stays applied, also when the edge falls silent.
  if (known != nullptr && known->has_applied(seq)) {
    line.stage = Stage::kApplied;
  } else if (reports_.is_silent(edge.name, now_ms)) {
    line.stage = Stage::kUnreachable;
  } else if (reports_.due_seq(now_ms) >= seq) {
    line.stage = Stage::kLate;
  }
  return line;
}

void Receipts::write_line(const EdgeRecord& edge, std::uint64_t seq, const Line& line,
                          wire::JsonWriter& to) const {
  to.begin_object().key("edge").string(edge.name).key("region").string(edge.region);
  to.key("state").string(name_of(line.stage)).key("objects").number(line.objects);
  if (const EdgeReports::Known* const known = reports_.find(edge.name)) {
    to.key("applied_seq").number(known->report.applied_seq);
    if (const auto applied_ms = known->applied_ms(seq); applied_ms && line.stage == Stage::kApplied)
      to.key("applied_ms").integer(*applied_ms);
    to.key("heard_ms").integer(known->heard_wall_ms);
  }
  to.end_object();
}

void Receipts::handle(RouteId, const ApiRequest& request) {
  const auto seq = wire::parse_number(request.id);
  const Query follow = query_value(request.query, "follow");
  const bool follows = follow.value.value_or("false") == "true";
  if (!seq || *seq == 0 || follow.is_broken || (follow.value && !follows && *follow.value != "false"))
    return request.answer(problem(
        400, "query",
        "The path must end in the seq of an entry, as in /v1/purges/120; the query may have follow=true."));
  if (*seq > log_.state()->seq())
    return request.answer(problem(404, "no-such-entry", "The log has no entry with this seq yet."));
  const wire::RetainedPurge* const purge = log_.state()->find_purge(*seq);
  if (request.token.is_site_scoped() && (purge == nullptr || !request.token.covers_all(purge->sites)))
    return request.answer(problem(403, "site", "This entry is not a recent purge of the token's sites."));
  const bool is_lines = follows && request.call->request().method != http::Method::kHead;
  if (is_lines && followers_.size() >= kMostFollowers)
    return request.answer(problem(
        503, "overloaded",
        "Too many clients follow receipts on this node. Ask another node, or leave out follow=true."));
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("seq").number(*seq).key("edges").begin_array();
  Follower follower{request.call, *seq};
  Sum sum;
  for (const auto& [name, edge] : log_.state()->members().edges()) {
    if (!edge.has_joined()) continue;
    const Line line = line_of(edge, *seq);
    sum.add(line);
    write_line(edge, *seq, line, writer);
    follower.told[name] = line;
  }
  writer.end_array();
  sum.write(writer);
  writer.end_object();
  text += '\n';
  if (!is_lines) {
    ApiAnswer answer;
    answer.body = std::move(text);
    return request.answer(answer);
  }
  ApiCall* const key = request.call.get();
  request.call->follow(nullptr, [this, key] { followers_.erase(key); });
  request.call->begin_lines();
  request.call->send_line(Slice::copy_of(text));
  Follower& kept = followers_.insert_or_assign(key, std::move(follower)).first->second;
  if (!timer_.armed()) timer_.arm(kLookMs);
  conclude(kept, sum);
}

Receipts::Line Receipts::tell(Follower& follower, const EdgeRecord& edge) {
  const Line line = line_of(edge, follower.seq);
  const auto told = follower.told.find(edge.name);
  if (told != follower.told.end() && told->second == line) return line;
  // A client that reads slowly gets the latest state when there is room.
  if (follower.call->queued_bytes() >= http::Exchange::kHighWater)
    return told == follower.told.end() ? Line() : told->second;
  follower.told[edge.name] = line;
  std::string text;
  wire::JsonWriter writer(text);
  write_line(edge, follower.seq, line, writer);
  follower.call->send_line(Slice::copy_of(text + "\n"));
  return line;
}

void Receipts::tell_all(Follower& follower) {
  if (follower.has_ended) return;
  Sum sum;
  for (const auto& [name, edge] : log_.state()->members().edges()) {
    if (edge.has_joined()) sum.add(tell(follower, edge));
  }
  conclude(follower, sum);
}

void Receipts::conclude(Follower& follower, const Sum& sum) {
  if (!sum.is_complete()) return;
  follower.has_ended = true;
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("seq").number(follower.seq);
  sum.write(writer);
  writer.end_object();
  follower.call->send_line(Slice::copy_of(text + "\n"));
  follower.call->end_lines();
}

void Receipts::on_report(const std::string&) {
  // Only the first report since the last round brings the next round forward. Otherwise endless reports
  // would put it off for good.
  if (followers_.empty() || std::exchange(is_hurried_, true)) return;
  timer_.arm(next_look_ms_ - loop_.clock().mono_ms());
}

// Updates the followers with new reports, and with what time alone changes: an edge is late now, or silent.
void Receipts::look() {
  is_hurried_ = false;
  const std::int64_t began_ms = loop_.clock().mono_ms();
  std::int64_t took_ms = 0;
  auto each = followers_.upper_bound(last_);
  for (; each != followers_.end() && took_ms < kMostLookMs; ++each) {
    last_ = each->first;
    tell_all(each->second);
    took_ms = loop_.clock().mono_ms() - began_ms;
  }
  const std::int64_t pause_ms = std::max(kLeastLookPauseMs, kLookPause * took_ms);
  next_look_ms_ = began_ms + took_ms + pause_ms;
  const bool is_round = each == followers_.end();
  if (is_round) last_ = nullptr;
  if (!followers_.empty()) timer_.arm(is_round ? std::max(kLookMs, pause_ms) : pause_ms);
}

void Receipts::end_all() {
  for (auto& [call, follower] : followers_) {
    call->follow(nullptr, nullptr);
    call->end_lines();
  }
  followers_.clear();
}

}  // namespace meridian::control

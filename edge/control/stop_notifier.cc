#include "edge/control/stop_notifier.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lib/wire/parameters.h"

namespace meridian::edge {
namespace {

constexpr const char* kStoppedRoute = "/v1/edges/self/stopped";
// The notice delays a restart, during which the edge's ports are closed.
constexpr std::int64_t kStopNoticeTimeoutMs = 2000;
constexpr std::int64_t kReturnPauseMs = 250;
// A node refuses the notice while this edge has not applied the last change of its own record, such as a
// drain just before the stop. The notice is then repeated with a newer position.
constexpr std::int64_t kConflictPauseMs = 100;
constexpr std::int64_t kMaxConflictMs = 1000;
// Stands for the position in an unreadable file, and for that of a promised stop. It is beyond every log.
constexpr std::uint64_t kUnknownStopPosition = std::uint64_t{1} << 53U;
// If no node has recorded a stop, purges wait for the edge until it leaves the fleet, so a restart may keep
// its cache. The file then has this mark and a Unix time in place of a position.
constexpr std::string_view kUnrecordedMark = "restart-by ";
constexpr std::int64_t kMaxRestartMs = 60'000;

}  // namespace

StopNotifier::StopNotifier(Dependencies deps)
    : deps_(std::move(deps)),
      path_(deps_.folder + "/stopped"),
      deadline_(deps_.loop, [this] { set_listed_as_stopped(true); }),
      pause_(deps_.loop, [this] { on_events_applied(); }),
      conflict_pause_(deps_.loop, [this] { send_stop_notice(); }) {
  load_saved_stop();
}

void StopNotifier::load_saved_stop() {
  stopped_at_ = std::max(stopped_at_, take_saved_stop());
  if (stopped_at_) deps_.state.set_listed_as_stopped(true);
}

std::uint64_t StopNotifier::log_position() const {
  const EventLogCursor& cursor = deps_.state.log_cursor();
  return cursor.to_global_seq(cursor.position().seq);
}

std::optional<std::uint64_t> StopNotifier::take_saved_stop() const {
  const auto file = deps_.disk.open(path_, {});
  if (!file) return kUnknownStopPosition;
  std::array<char, 32> text{};
  const ssd::ReadResult read = (*file)->read(0, text.data(), text.size());
  if (read.error != 0) return kUnknownStopPosition;
  if (read.bytes == 0) return std::nullopt;
  const std::string_view saved(text.data(), read.bytes);
  if (!saved.starts_with(kUnrecordedMark)) return wire::parse_number(saved).value_or(kUnknownStopPosition);
  if (std::cmp_greater(deps_.loop.wall_ms(),
                       wire::parse_number(saved.substr(kUnrecordedMark.size())).value_or(0)))
    return kUnknownStopPosition;
  if (deps_.state.owns_journal()) save_stop("");
  return std::nullopt;
}

bool StopNotifier::save_stop(std::string_view text) const {
  const auto file = deps_.disk.open(path_ + ".new", {.truncate = true});
  return file && (text.empty() || (*file)->write(0, text.data(), text.size()) == 0) && (*file)->sync() == 0 &&
         deps_.disk.rename(path_ + ".new", path_) == 0;
}

void StopNotifier::send_to_all_nodes(const http::ClientRequest& request,
                                     const http::HttpClient::Done& on_response) {
  requests_.clear();
  const std::vector<std::size_t> nodes = deps_.nodes();
  unanswered_ = nodes.size();
  for (const std::size_t node : nodes) requests_.push_back(deps_.send(node, request, on_response));
}

void StopNotifier::set_listed_as_stopped(bool is_listed) {
  deps_.state.set_listed_as_stopped(is_listed);
  deps_.on_trust_changed();
}

std::uint64_t StopNotifier::promise_stop(std::uint64_t limit_ms) {
  if (!promised_ms_) {
    // A promise that no node hears would only cost the next process its cache.
    if (stop_.done || !deps_.is_stream_up() || !save_stop(std::to_string(kUnknownStopPosition))) return 0;
    stopped_at_ = kUnknownStopPosition;
    promised_ms_ = deps_.loop.now_ms() + static_cast<std::int64_t>(limit_ms);
    deadline_.arm(static_cast<std::int64_t>(limit_ms));
  }
  return static_cast<std::uint64_t>(std::max<std::int64_t>(*promised_ms_ - deps_.loop.now_ms(), 1));
}

void StopNotifier::announce_stop(std::int64_t started_ms, std::function<void()> done) {
  stop_ = {started_ms, deps_.loop.now_ms() + kMaxConflictMs, std::move(done)};
  send_stop_notice();
}

void StopNotifier::send_stop_notice() {
  stop_.must_repeat = false;
  const std::uint64_t position = log_position();
  http::ClientRequest request;
  request.method = "POST";
  request.target = kStoppedRoute;
  request.timeout_ms = kStopNoticeTimeoutMs;
  if (save_stop(std::to_string(std::max(position, stopped_at_.value_or(0)))))
    request.target +=
        "?after=" + std::to_string(position) + "&started_ms=" + std::to_string(stop_.started_ms);
  send_to_all_nodes(request, [this, position](const Response& response) {
    const bool may_be_recorded = response ? response->status != 204 : !response.error().retryable;
    if (may_be_recorded) stopped_at_ = std::max(position, stopped_at_.value_or(0));
    if (response && response->status == 409) stop_.must_repeat = true;
    if (--unanswered_ > 0) return;
    if (stop_.must_repeat && deps_.loop.now_ms() < stop_.repeat_until_ms)
      return conflict_pause_.arm(kConflictPauseMs);
    if (!stopped_at_)
      save_stop(std::string(kUnrecordedMark) + std::to_string(deps_.loop.wall_ms() + kMaxRestartMs));
    stop_.done();
  });
}

void StopNotifier::on_events_applied() {
  if (!stopped_at_ || promised_ms_ || stop_.done || !deps_.is_stream_up()) return;
  if (!returned_at_) return announce_return();
  // A crash must not lose purges whose receipts were complete without this edge.
  const EventLogCursor& cursor = deps_.state.log_cursor();
  if (cursor.to_global_seq(deps_.state.durable_position().seq) >= *returned_at_ && save_stop(""))
    stopped_at_.reset();
  if (log_position() >= *returned_at_ && deps_.state.is_listed_as_stopped()) set_listed_as_stopped(false);
}

void StopNotifier::announce_return() {
  // The previous process may repeat its stop notice while it holds the journal.
  if (unanswered_ > 0 || pause_.is_armed() || deps_.state.is_journal_locked_elsewhere()) return;
  older_nodes_ = 0;
  http::ClientRequest request;
  request.method = "DELETE";
  request.target = std::string(kStoppedRoute) + "?after=" + std::to_string(stopped_at_.value_or(0));
  send_to_all_nodes(request, [this](const Response& response) { on_return_response(response); });
}

void StopNotifier::on_return_response(const Response& response) {
  if (--unanswered_ == 0) pause_.arm(kReturnPauseMs);
  if (!response || returned_at_) return;
  const Result<wire::Json> json = wire::Json::parse(response->body);
  if (const wire::Json* const position = response->status == 200 && json ? json->find("position") : nullptr)
    returned_at_ = position->number();
  if ((response->status == 404 || response->status == 405) && ++older_nodes_ == requests_.size())
    returned_at_ = log_position();
  on_events_applied();
}

}  // namespace meridian::edge

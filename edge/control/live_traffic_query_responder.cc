#include "edge/control/live_traffic_query_responder.h"

#include <algorithm>
#include <utility>

#include "lib/http/message.h"

namespace meridian::edge {
namespace {

// A query expires after this time without a refresh from its node, or after kExpiryReportIntervals report
// intervals if that is longer.
constexpr std::int64_t kMinLifeMs = 10'000;
constexpr std::int64_t kExpiryReportIntervals = 3;
// Maximum pause between two results of one query. The actual pause is this value times the last result's line
// count, divided by the query's line limit.
constexpr std::int64_t kPauseMs = 1000;

live::LiveQueryResult to_query_result(const live::PartialQueryResult& part, bool is_top) {
  live::LiveQueryResult answer;
  answer.requests = is_top ? part.requests : part.lines.request_count();
  answer.lines = part.lines.weighted_lines();
  answer.top = part.top;
  return answer;
}

}  // namespace

LiveTrafficQueryResponder::LiveTrafficQueryResponder(EventLoop& loop, ControlNodeClients& servers,
                                                     live::LiveQueryRunner& source, const Options& options)
    : loop_(loop), servers_(servers), source_(source), options_(options), collect_timer_(loop, [this] {
        collect_results();
      }) {}

LiveTrafficQueryResponder::~LiveTrafficQueryResponder() = default;

void LiveTrafficQueryResponder::update_queries(std::size_t server, std::string_view body) {
  if (body.empty() && queries_.empty()) return;
  std::vector<live::ParsedLiveQuery> questions;
  // Treat an unparsable body, such as a newer format, as having no queries.
  if (!body.empty())
    questions = live::parse_live_queries(body).value_or(std::vector<live::ParsedLiveQuery>());
  std::erase_if(queries_, [&](const auto& each) {
    return each.second.server == server &&
           std::none_of(questions.begin(), questions.end(), [&](const live::ParsedLiveQuery& question) {
             return question.query.id == each.first;
           });
  });
  const std::int64_t life_ms = std::max(kMinLifeMs, kExpiryReportIntervals * options_.report_interval_ms);
  for (live::ParsedLiveQuery& received : questions) {
    const std::string id = received.query.id;
    const auto known = queries_.find(id);
    QueryState& query = known != queries_.end()
                            ? known->second
                            : queries_.emplace(id, start_query(server, std::move(received))).first->second;
    query.until_ms = loop_.now_ms() + life_ms;
  }
  publish_active_queries();
  if (!queries_.empty() && !collect_timer_.is_armed()) collect_timer_.arm(1);
}

LiveTrafficQueryResponder::QueryState LiveTrafficQueryResponder::start_query(std::size_t server,
                                                                             live::ParsedLiveQuery received) {
  QueryState query;
  query.server = server;
  query.problem = std::move(received.problem);
  const auto answered = std::count_if(queries_.begin(), queries_.end(),
                                      [](const auto& each) { return each.second.question != nullptr; });
  if (query.problem.empty() && static_cast<std::uint64_t>(answered) >= options_.max_queries) {
    query.problem = "this edge already answers " + std::to_string(options_.max_queries) + " questions";
    ++rejected_queries_;
  }
  auto filter = live::RequestFilter::compile(received.query.filter);
  if (query.problem.empty() && filter) {
    query.question = std::make_shared<const live::ActiveQuery>(
        live::ActiveQuery{std::move(received.query), *std::move(filter)});
  }
  return query;
}

void LiveTrafficQueryResponder::publish_active_queries() {
  live::ActiveQueries open;
  for (const auto& [id, query] : queries_) {
    if (query.question != nullptr) open.push_back(query.question);
  }
  if (open == source_queries_) return;
  source_queries_ = open;
  source_.set_queries(source_queries_);
}

void LiveTrafficQueryResponder::collect_results() {
  std::erase_if(queries_, [&](const auto& each) { return each.second.until_ms <= loop_.now_ms(); });
  publish_active_queries();
  if (queries_.empty()) return;
  collect_timer_.arm(kCollectMs);
  // Only one collection runs at a time, so that calls do not pile up at a busy worker.
  if (source_queries_.empty()) return on_partial_results({});
  if (!std::exchange(is_collecting_, true))
    source_.collect_results(loop_, [this](std::vector<live::PartialQueryResult> parts) {
      is_collecting_ = false;
      on_partial_results(std::move(parts));
    });
}

void LiveTrafficQueryResponder::on_partial_results(std::vector<live::PartialQueryResult> parts) {
  for (live::PartialQueryResult& part : parts) {
    const auto found = queries_.find(part.id);
    if (found == queries_.end()) continue;
    std::optional<live::PartialQueryResult>& ready = found->second.ready;
    if (ready) part.lines.merge(std::move(ready->lines));
    ready.emplace(std::move(part));
  }
  for (auto& [id, query] : queries_) {
    const bool is_ready = query.question == nullptr || query.ready;
    if (query.running == nullptr && is_ready && query.next_ms <= loop_.now_ms()) send_result(id, query);
  }
}

// Sends a query's result to its control node. The first result is sent even if empty, to show that this edge
// is responding.
void LiveTrafficQueryResponder::send_result(const std::string& id, QueryState& query) {
  live::LiveQueryResult answer;
  answer.problem = query.problem;
  query.next_ms = loop_.now_ms() + kPauseMs;
  if (query.question != nullptr) {
    const live::LiveQuery& question = query.question->query;
    answer = to_query_result(*query.ready, question.top.has_value());
    if (query.has_answered && answer.requests == 0) return;
    if (!question.top && question.limit > 0) {
      query.next_ms = loop_.now_ms() + kPauseMs * static_cast<std::int64_t>(answer.lines.size()) /
                                           static_cast<std::int64_t>(question.limit);
    }
    query.sent = std::exchange(query.ready, std::nullopt);
  } else if (query.has_answered) {
    return;
  }
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/edges/self/answers/" + id;
  request.fields = servers_.request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  request.timeout_ms = options_.timeout_ms;
  request.body = serialize(answer);
  query.running = servers_.client_at(query.server)
                      .send(std::move(request), [this, id](const Result<http::ClientResponse>& answered) {
                        on_response(id, answered);
                      });
}

void LiveTrafficQueryResponder::on_response(const std::string& id,
                                            const Result<http::ClientResponse>& answer) {
  const auto found = queries_.find(id);
  if (found == queries_.end()) return;
  QueryState& query = found->second;
  query.running.reset();
  const std::optional<live::PartialQueryResult> sent = std::exchange(query.sent, std::nullopt);
  if (answer && answer->status / 100 == 2) {
    query.has_answered = true;
  } else if (answer && answer->status == 404) {
    // A 404 means that the query's requester has disconnected from the control node, so end the query.
    queries_.erase(found);
    publish_active_queries();
  } else if (sent) {
    // The result was not delivered, so merge it into the next result.
    query.next_ms = loop_.now_ms() + kPauseMs;
    if (query.ready) {
      query.ready->lines.merge(sent->lines);
    } else {
      query.ready = sent;
    }
  }
}

}  // namespace meridian::edge

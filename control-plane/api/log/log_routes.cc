#include "control-plane/api/log/log_routes.h"

#include <utility>

#include "control-plane/api/log/log_reader.h"
#include "control-plane/api/log/new_era.h"
#include "control-plane/api/server/paging.h"
#include "lib/wire/event.h"

namespace meridian::control {

LogRoutes::LogRoutes(const Dependencies& parts, const Limits& limits)
    : parts_(parts),
      past_states_(parts.store, parts.thread, limits.past_states),
      reads_(parts.store, limits.log_reads) {}

void LogRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kState) return handle_get_state(request);
  if (route == RouteId::kLog) return handle_get_log_entries(request);
  handle_event_stream_request(request);
}

ApiResponse LogRoutes::response_for_log_read_error(const Error& error) {
  if (error.code == ErrorCode::kIo && error.context != last_logged_error_) {
    last_logged_error_ = error.context;
    parts_.logger.error("cannot read the log for a client: " + last_logged_error_);
  }
  return response_for_error(error);
}

void LogRoutes::handle_get_state(const ApiRequest& request) {
  const NumericQueryParam at = parse_numeric_query_param(request.query, "at");
  if (at.is_malformed)
    return request.respond(problem_response(400, "query", "`at` must be the number of one entry."));
  if (!at.value) {
    ApiResponse answer;
    answer.body = parts_.log.state()->summary_json(request.token) + "\n";
    return request.respond(answer);
  }
  const auto is_wanted = [call = request.call] { return call->is_client_connected(); };
  past_states_.read(*at.value, is_wanted, [this, request](const Result<ClusterState>& state) {
    if (!state) return request.respond(response_for_log_read_error(state.error()));
    ApiResponse answer;
    answer.body = state->summary_json(request.token) + "\n";
    request.respond(answer);
  });
}

void LogRoutes::handle_get_log_entries(const ApiRequest& request) {
  const NumericQueryParam after = parse_numeric_query_param(request.query, "after");
  const NumericQueryParam limit = parse_numeric_query_param(request.query, "limit");
  const QueryParam kind = parse_query_param(request.query, "kind");
  const QueryParam author = parse_query_param(request.query, "author");
  const QueryParam follow = parse_query_param(request.query, "follow");
  const bool follows = follow.value.value_or("false") == "true";
  const bool is_broken = after.is_malformed || limit.is_malformed || kind.is_malformed ||
                         author.is_malformed || follow.is_malformed || limit.value.value_or(1) == 0 ||
                         (follow.value && !follows && *follow.value != "false");
  if (is_broken) {
    return request.respond(
        problem_response(400, "query",
                         "The query may have after=SEQ, limit=1..., kind=NAME, author=NAME and "
                         "follow=true, each at most once."));
  }
  LogFilter filter{kind.value.value_or(""), author.value.value_or(""), request.token};
  if (follows && request.call->request().method != http::Method::kHead) {
    LogFollower::start(parts_.loop, reads_, parts_.log, request.call,
                       after.value.value_or(parts_.log.state()->last_applied_seq()), std::move(filter),
                       make_stream_auth_check(request));
    return;
  }
  read_log_page(
      reads_, after.value, limit.value.value_or(kMaxPage), std::move(filter),
      [call = request.call] { return call->is_client_connected(); },
      [this, request](const Result<LogPage>& page) {
        if (!page) return request.respond(response_for_log_read_error(page.error()));
        ApiResponse answer;
        answer.body = page->text;
        if (page->has_more) add_next_page_link("/v1/log", request.query, std::to_string(page->next), answer);
        request.respond(answer);
      });
}

void LogRoutes::handle_event_stream_request(const ApiRequest& request) {
  const NumericQueryParam after = parse_numeric_query_param(request.query, "after");
  const QueryParam chain_text = parse_query_param(request.query, "chain");
  const NumericQueryParam epoch = parse_numeric_query_param(request.query, "epoch");
  const NumericQueryParam era = parse_numeric_query_param(request.query, "era");
  const QueryParam snapshot = parse_query_param(request.query, "snapshot");
  const auto chain = wire::parse_chain_checksum(chain_text.value.value_or("0000000000000000"));
  const bool says_more = chain_text.value || epoch.value || era.value || snapshot.value;
  const bool is_broken = after.is_malformed || chain_text.is_malformed || !chain || epoch.is_malformed ||
                         era.is_malformed || snapshot.is_malformed ||
                         snapshot.value.value_or("true") != "true" || (says_more && !after.value);
  if (is_broken) {
    return request.respond(
        problem_response(400, "query",
                         "The query may have after=SEQ and, with it, chain=16 hex digits, epoch=N, era=N "
                         "and snapshot=true, each at most once."));
  }
  if (draining_)
    return request.respond(not_ready_response("draining", "This node is shutting down. Ask another node."));
  if (!after.value) return subscribe_to_event_stream(request, std::nullopt, true);
  EdgeEventStreams::Position position{*after.value, std::nullopt, epoch.value.value_or(0), era.value,
                                      snapshot.value.has_value()};
  if (chain_text.value) position.chain = *chain;
  subscribe_to_event_stream(request, position, false);
}

void LogRoutes::subscribe_to_event_stream(const ApiRequest& request,
                                          const std::optional<EdgeEventStreams::Position>& from,
                                          bool refreshed) {
  // If the edge is ahead of this node, re-read the log before concluding that their histories have diverged.
  // This node may just lag behind another node from which the edge got newer entries. A lagging node must not
  // roll the edge back.
  const ClusterState& state = *parts_.log.state();
  const bool is_ahead = from && (from->seq > state.last_seq_sent_to_edges() ||
                                 from->epoch > state.leader_epoch() || from->era.value_or(0) > state.era());
  if (is_ahead) {
    if (!refreshed) {
      return parts_.log.poll_for_new_entries([this, request, from] {
        if (request.call->is_client_connected()) subscribe_to_event_stream(request, from, true);
      });
    }
    if (!parts_.log.is_up_to_date())
      return request.respond(
          not_ready_response("behind", "This node has not read the log that far yet. Try again soon."));
  }
  if (draining_)
    return request.respond(not_ready_response("draining", "This node is shutting down. Ask another node."));
  if (parts_.log.has_fatal_error())
    return request.respond(
        not_ready_response("behind", "This node can no longer follow the log. Ask another node."));
  if (request.call->request().method == http::Method::kHead) return request.respond({});
  // Starting a new era (a new generation of the log, after it has lost entries) invalidates every cache. So
  // the caller must have permission to purge everything.
  const bool may_purge_all = request.token.role >= TokenRole::kPurger && request.token.sites.empty();
  if (from && may_purge_all && parts_.streams.position_reveals_lost_entries(*from)) {
    return begin_new_log_generation(parts_.log, make_log_command_for_caller(request, "", ""), *from,
                                    parts_.logger, [this, request, from](const Result<void>& begun) {
                                      if (!begun) return request.respond(response_for_error(begun.error()));
                                      if (request.call->is_client_connected())
                                        subscribe_to_event_stream(request, from, true);
                                    });
  }
  std::string scratch;
  const auto mark = recovery::parse_history_mark(
      request.call->request().fields.combined_value(recovery::kMarkField, scratch));
  if (from && mark && parts_.streams.history().has_lost_events(*mark, state)) {
    std::string field;
    http::append_field(field, recovery::kLostField, "?1");
    request.call->add_response_headers(field);
  }
  parts_.streams.add_follower(request.call, from, make_stream_auth_check(request));
}

StreamAuthCheck LogRoutes::make_stream_auth_check(const ApiRequest& request) const {
  if (request.edge) {
    return [edge = *request.edge, &loop = parts_.loop](const ClusterState& state) {
      return is_edge_authorized(edge, state.membership(), loop.wall_ms());
    };
  }
  return [id = request.token.id](const ClusterState& state) { return state.find_api_token(id) != nullptr; };
}

}  // namespace meridian::control

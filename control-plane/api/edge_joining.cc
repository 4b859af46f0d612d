// The routes that edges use to join, renew and report, and the routes of the certificate authority.
#include <memory>
#include <utility>

#include "control-plane/api/edge_routes.h"
#include "control-plane/api/new_era.h"
#include "lib/base/digest.h"
#include "lib/wire/join.h"

namespace meridian::control {
namespace {

// The same answer for every reason, so that nobody learns which names exist.
ApiAnswer no_entry() {
  return problem(403, "join-token",
                 "The join token is not valid: it is unknown, used, or expired. `meridian edge token` makes "
                 "another one.");
}

bool opens(const EdgeRecord* edge, const std::string& secret, const std::string& key, std::int64_t now_ms) {
  // Compares also when there is no token, so that the time taken tells nothing either.
  const JoinToken token =
      edge != nullptr && edge->token ? *edge->token : JoinToken{std::string(64, '0'), 0, ""};
  const bool is_it = equals_in_constant_time(sha256_hex(secret), token.digest);
  return is_it && token.expires_ms > now_ms && (token.used_key.empty() || token.used_key == key);
}

wire::JoinAnswer join_answer(const EdgeRecord& edge, const ClusterAuthority::Issued& issued,
                             const Membership& members) {
  return {edge.name, edge.region, issued.chain, members.trusted(), issued.until_ms};
}

}  // namespace

void EdgeRoutes::join(const ApiRequest& request) {
  if (auto why = why_no_joining()) return request.answer(*why);
  const auto asked = wire::parse_join_request(request.call->body(), true);
  if (!asked) return request.answer(problem(400, "invalid-join", asked.error().context));
  const auto token = wire::parse_join_token(asked->token);
  // Cheap checks first: a caller without a token cannot make this node check signatures.
  const EdgeRecord* const known = token ? log_.state()->members().edge(token->edge) : nullptr;
  const bool may_be_it = token && known != nullptr && known->token &&
                         opens(known, token->secret, known->token->used_key, loop_.wall_ms());
  if (!may_be_it) {
    ++counts_.joins_refused;
    return request.answer(no_entry());
  }
  const auto read = read_certificate_request(asked->request);
  if (!read) return request.answer(problem(400, "invalid-join", read.error().context));
  const auto answer = std::make_shared<wire::JoinAnswer>();
  const auto make = [this, answer, token = *token, asked = *asked,
                     key = read->public_key](const State& state) -> Change {
    const EdgeRecord* const edge = state.members().edge(token.edge);
    if (!opens(edge, token.secret, key, loop_.wall_ms())) {
      ++counts_.joins_refused;
      return {{}, {}, no_entry()};
    }
    const auto issued = authority_->issue_for_edge(state.members(), edge->name, asked.request,
                                                   loop_.wall_ms(), limits_.certificate_ms);
    if (!issued) return {{}, {}, problem_of(issued.error())};
    EdgeRecord changed = *edge;
    changed.serials = {issued->serial};
    changed.key = issued->key;
    changed.until_ms = issued->until_ms;
    *answer = join_answer(*edge, *issued, state.members());
    return {"edge", edge_payload(changed, EdgeStep::kJoin)};
  };
  change(request, make, [this, request, answer](const Receipt&) {
    ++counts_.joins;
    ApiAnswer told;
    told.status = 201;
    told.body = serialize(*answer) + "\n";
    request.answer(told);
  });
}

void EdgeRoutes::renew(const ApiRequest& request) {
  if (auto why = why_no_joining()) return request.answer(*why);
  const auto asked = wire::parse_join_request(request.call->body(), false);
  if (!asked) return request.answer(problem(400, "invalid-join", asked.error().context));
  const auto answer = std::make_shared<wire::JoinAnswer>();
  const auto make = [this, answer, asked = *asked, principal = *request.edge](const State& state) -> Change {
    const EdgeRecord* const edge = state.members().edge(principal.name);
    if (edge == nullptr || !edge->may_show(principal.serial))
      return {{},
              {},
              problem(403, "edge-unknown",
                      "The cluster no longer accepts this certificate. To join again, the edge needs a new "
                      "join token: `meridian edge token` makes one.")};
    const auto issued = authority_->issue_for_edge(state.members(), edge->name, asked.request,
                                                   loop_.wall_ms(), limits_.certificate_ms);
    if (!issued && issued.error().code == ErrorCode::kInvalid)
      return {{}, {}, problem(400, "invalid-join", issued.error().context)};
    if (!issued) return {{}, {}, problem_of(issued.error())};
    EdgeRecord changed = *edge;
    // The old certificate stays valid, because the answer with the new one may be lost.
    changed.serials = {issued->serial, principal.serial};
    changed.key = issued->key;
    changed.until_ms = issued->until_ms;
    *answer = join_answer(*edge, *issued, state.members());
    return {"edge", edge_payload(changed)};
  };
  change(request, make, [this, request, answer](const Receipt&) {
    ++counts_.renewals;
    ApiAnswer told;
    told.body = serialize(*answer) + "\n";
    request.answer(told);
  });
}

void EdgeRoutes::report(const ApiRequest& request) {
  auto read = wire::parse_report(request.call->body());
  if (!read) return request.answer(problem(400, "invalid-report", read.error().context));
  if (read->edge != request.edge->name)
    return request.answer(problem(403, "edge", "The report and the certificate name different edges."));
  take_report(request, *std::move(read), false);
}

// The entry that an edge has applied counts when it is of this log. After this log was restored from a
// backup, an edge that had followed it further says so here, before it comes back to the stream.
void EdgeRoutes::take_report(const ApiRequest& request, wire::Report report, bool refreshed) {
  const EdgeStreams::Position at{report.applied_seq, report.chain, report.epoch,
                                 report.era == 0 ? std::nullopt : std::optional(report.era), false};
  if (report.applied_seq != 0 && streams_.lacks(at)) {
    const auto again = [this, request, report] {
      if (request.call->is_open()) take_report(request, report, true);
    };
    // Another node may have told the edge of entries that this one has not read yet.
    if (!refreshed) return log_.refresh(again);
    if (!log_.is_current())
      return request.answer(
          problem(503, "behind", "This node has not read the log that far yet. Try again soon."));
    return begin_era(log_, command_for(request, "", ""), at, limits_.say,
                     [request, again](const Result<void>& begun) {
                       if (!begun) return request.answer(problem_of(begun.error()));
                       again();
                     });
  }
  // An edge that has not heard of the new era yet reports entries that this log has lost.
  if (report.era != 0 && report.era != log_.state()->era()) {
    report.applied_seq = 0;
    report.purge_hits.clear();
    report.widened.clear();
  }
  reports_.add(report, request.call->from(), loop_.now_ms(), loop_.wall_ms());
  keep_dead_letters(request, report.widened);
}

// Answers the report once all of them are in the log.
void EdgeRoutes::keep_dead_letters(const ApiRequest& request,
                                   const std::vector<wire::WidenedPurge>& widened) {
  struct Letters {
    std::size_t left = 0;
    std::optional<Error> error;
  };
  const auto letters = std::make_shared<Letters>();
  const auto finish = [this, request, letters] {
    if (letters->error) return request.answer(problem_of(*letters->error));
    ApiAnswer answer;
    if (limits_.questions) answer.body = limits_.questions(request.edge->name);
    if (answer.body.empty()) answer.status = 204;
    http::append_field(answer.fields, wire::kLogFormatField, std::to_string(wire::kLogFormat));
    request.answer(answer);
  };
  std::vector<Command> commands;
  const std::string& edge = request.edge->name;
  for (const wire::WidenedPurge& each : widened) {
    const std::string key = "dead-letter " + edge + " " + std::to_string(each.seq);
    if (log_.state()->keys().find(key)) continue;
    commands.push_back(
        command_for(request, "dead-letter", dead_letter_payload({0, 0, each.seq, edge, each.to, each.why})));
    commands.back().key = key;
  }
  letters->left = commands.size();
  if (commands.empty()) return finish();
  for (Command& command : commands) {
    log_.append(std::move(command), [letters, finish](const Result<Receipt>& receipt) {
      // The edge has said so before, perhaps in other words: that is in the log.
      if (!receipt && receipt.error().code != ErrorCode::kInvalid) letters->error = receipt.error();
      if (--letters->left == 0) finish();
    });
  }
}

void EdgeRoutes::authorities(const ApiRequest& request) {
  const Membership& members = log_.state()->members();
  ApiAnswer answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("signs").number(members.signs()).key("authorities").begin_array();
  for (const Authority& each : members.authorities()) {
    const auto info = read_certificate(each.certificate);
    writer.begin_object().key("number").number(each.number).key("fingerprint").string(fingerprint_text(each));
    writer.key("name").string(info ? info->common_name : "");
    writer.key("until_ms").integer(info ? info->not_after_ms : 0);
    writer.key("announced").flag(each.number <= members.signs());
    writer.key("certificate").string(each.certificate).end_object();
  }
  writer.end_array().end_object();
  answer.body += '\n';
  request.answer(answer);
}

void EdgeRoutes::rotate(const ApiRequest& request) {
  if (auto why = why_no_joining()) return request.answer(*why);
  const auto made = std::make_shared<Authority>();
  const auto make = [this, made](const State& state) -> Change {
    if (state.members().unannounced() != nullptr)
      return {{},
              {},
              problem(409, "rotating",
                      "A new authority has already been made and is being announced. Try again soon.")};
    if (state.members().authorities().size() >= Membership::kMostAuthorities) {
      return {{},
              {},
              problem(409, "too-many-authorities",
                      "There are too many authorities. Wait until an older one has expired.")};
    }
    Result<Authority> next = authority_->make_next(state.members(), loop_.wall_ms());
    if (!next) return {{}, {}, problem_of(next.error())};
    *made = *std::move(next);
    return {"authority-key", authority_key_payload(*made)};
  };
  change(request, make, [request, made](const Receipt& receipt) {
    // The leader announces the new authority, which signs from then on.
    ApiAnswer answer;
    answer.status = 202;
    wire::JsonWriter writer(answer.body);
    writer.begin_object().key("number").number(made->number).key("seq").number(receipt.seq);
    writer.key("fingerprint").string(fingerprint_text(*made)).end_object();
    answer.body += '\n';
    request.answer(answer);
  });
}

}  // namespace meridian::control

#include "edge/request/purge/client_purge.h"

#include <algorithm>
#include <utility>

#include "edge/control/control_thread.h"
#include "edge/purge/local_purges.h"
#include "edge/request/purge/purge_meaning.h"
#include "lib/base/aead.h"
#include "lib/base/digest.h"
#include "lib/http/bearer.h"
#include "lib/http/idempotency_key.h"
#include "lib/wire/event.h"
#include "lib/wire/parameters.h"

namespace meridian::edge {
namespace {

// The control plane knows an edge's keys as that edge's: here they become each client's own, and each site's.
std::string key_of_wish(const std::string& key, const std::string& client, const std::string& site) {
  if (key.empty()) return "edge-" + wire::chain_text(random_u64()) + wire::chain_text(random_u64());
  return "client-" + sha256_hex(site + "\n" + client + "\n" + key);
}

// Of a token's SHA-256, which is in the site's configuration, as many digits as tell the audit's reader which
// it is.
constexpr std::size_t kDigestShown = 8;

struct PurgeOutcome {
  int status;
  stats::ClientPurge result;
  std::string_view word;
};
PurgeOutcome outcome_of(PurgeForwarder::Answer::Kind kind) {
  using Kind = PurgeForwarder::Answer::Kind;
  switch (kind) {
    case Kind::kApplied:
      return {200, stats::ClientPurge::kApplied, "applied"};
    case Kind::kLogged:
      return {504, stats::ClientPurge::kLate, "late"};
    case Kind::kRefused:
      return {502, stats::ClientPurge::kRefused, "refused"};
    case Kind::kTooMany:
      return {503, stats::ClientPurge::kTooMany, "too-many"};
    case Kind::kUnknown:
      break;
  }
  return {503, stats::ClientPurge::kUnknown, "unknown"};
}

}  // namespace

// Both what the site asks for, where it asks for it: an address, and a token. Compared as digests, so that
// how long it takes tells nothing.
bool ClientPurge::is_allowed(const std::string& token_digest) const {
  const config::PurgeAccessConfig& access = *facts_.site->config.purge;
  if (!access.networks.empty()) {
    const SocketAddress client = caller_.client();
    const bool is_in = std::any_of(access.networks.begin(), access.networks.end(),
                                   [&](const Cidr& network) { return network.contains(client); });
    if (!is_in) return false;
  }
  return access.tokens.empty() ||
         std::find(access.tokens.begin(), access.tokens.end(), token_digest) != access.tokens.end();
}

Step ClientPurge::refuse(stats::ClientPurge result, int status, std::string sentence) {
  context_.sheet().add(stats::kClientPurges, result);
  const ErrorCode code = status == 400 ? ErrorCode::kInvalid : ErrorCode::kRefused;
  return refusal_.refuse(status, {code, ErrorSource::kClient, false, std::move(sentence)});
}

Result<wire::Purge> ClientPurge::read() {
  const auto is_of_site = [this](std::string_view authority) {
    const std::size_t site = context_.sites().find(authority, *facts_.view);
    return site < SiteTable::kRegionHost && facts_.view->sites[site]->site->id == facts_.site->id;
  };
  return read_purge_request({facts_.head(), caller_.authority(), facts_.site->config, is_of_site});
}

Step ClientPurge::begin() {
  if (!facts_.site->config.purge || caller_.edge() != nullptr) {
    return refuse(stats::ClientPurge::kForbidden, 405,
                  "the site does not accept " + std::string(facts_.head().method_name) + " requests");
  }
  const http::FieldList& fields = facts_.head().fields;
  const std::string token = facts_.site->config.purge->tokens.empty()
                                ? std::string()
                                : sha256_hex(http::bearer_token(fields.value(http::FieldId::kAuthorization)));
  if (!is_allowed(token))
    return refuse(stats::ClientPurge::kForbidden, 403, "this client is not allowed to purge this site");
  std::string joined;
  const auto key = http::parse_idempotency_key(fields.combined("Idempotency-Key", joined));
  if (!key) return refuse(stats::ClientPurge::kMalformed, 400, key.error().context);
  Result<wire::Purge> purge = read();
  if (!purge) return refuse(stats::ClientPurge::kMalformed, 400, purge.error().context);
  if (context_.control() != nullptr) return pass_on(*std::move(purge), *key, token);
  if (facts_.edge_config().control) {
    return answer({PurgeForwarder::Answer::Kind::kUnknown, 0, 0,
                   "restart this edge: the new setting `control` takes effect only at a start"});
  }
  const std::uint64_t seq = context_.local_purges().apply(*purge, context_.now_s());
  if (seq != 0) return answer({PurgeForwarder::Answer::Kind::kApplied, seq, 0, {}});
  return answer({PurgeForwarder::Answer::Kind::kUnknown, 0, 0, "this edge is being upgraded: try again"});
}

// To the control plane, which answers once the purge is in its log and applied here.
Step ClientPurge::pass_on(wire::Purge purge, const std::string& key, const std::string& token) {
  const std::string client = caller_.client_address();
  ForwardedPurge wish{std::move(purge),
                      key_of_wish(key, token.empty() ? client : token, facts_.site->config.name), client};
  if (!token.empty()) wish.client += " token " + token.substr(0, kDigestShown);
  ticket_ = std::make_shared<ClientPurge*>(this);
  context_.control()->purge(std::move(wish), context_.loop(),
                            [ticket = std::weak_ptr(ticket_)](const PurgeForwarder::Answer& answer) {
                              if (const auto held = ticket.lock())
                                (*held)->runner_.resume((*held)->answer(answer));
                            });
  return Step::kWait;
}

Step ClientPurge::answer(const PurgeForwarder::Answer& answer) {
  ticket_.reset();
  PurgeOutcome outcome = outcome_of(answer.kind);
  // The client's own key stands for another purge.
  if (answer.status == 422) outcome.status = 422;
  context_.sheet().add(stats::kClientPurges, outcome.result);
  std::string body;
  wire::JsonWriter writer(body);
  writer.begin_object().key("status").string(outcome.word);
  if (answer.seq != 0) writer.key("seq").number(answer.seq);
  if (answer.repeated) writer.key("repeated").flag(true);
  if (!answer.why.empty()) writer.key("detail").string(answer.why);
  writer.end_object();
  return response_.send_text(outcome.status, "application/json", body + "\n");
}

}  // namespace meridian::edge

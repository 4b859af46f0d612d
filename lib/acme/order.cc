#include "lib/acme/order.h"

#include <algorithm>
#include <utility>

#include "lib/net/certificates.h"

namespace meridian::acme {
namespace {

constexpr std::int64_t kPropagationPollMs = 50;
constexpr std::int64_t kMaxPollPauseMs = 5000;
// Cap on Retry-After while polling. Some CAs ask for a day but are ready within a minute.
constexpr std::int64_t kMaxPollRetryAfterMs = 30'000;
// Backoff after receiving an unusable certificate. Each retry would issue another, and CAs rate-limit
// issuance.
constexpr std::int64_t kRefusedPauseMs = 24 * kHourMs;

const std::vector<wire::Json>& items_in(const wire::Json& object, std::string_view name) {
  static const std::vector<wire::Json> kNone;
  const wire::Json* const member = object.find(name);
  return member == nullptr ? kNone : member->items();
}

std::string error_in(const wire::Json& object) {
  const wire::Json* const error = object.find("error");
  return error == nullptr ? "" : format_problem_document(*error);
}

}  // namespace

AcmeOrder::AcmeOrder(Dependencies parts, Record record)
    : dependencies_(std::move(parts)),
      record_(std::move(record)),
      poll_(dependencies_.loop, [this] { poll_order(); }),
      propagation_timer_(dependencies_.loop, [this] { request_validation(); }),
      deadline_(dependencies_.loop,
                [this] { fail_attempt("the order did not complete within five minutes", true); }) {
  deadline_.arm(kTimeoutMs);
  const std::string& directory = dependencies_.account.ca_settings().directory;
  if (record_.order.ca_url == directory) {
    poll_order();
    return;
  }
  const std::string replaces = record_.ca_url == directory ? certificate_renewal_id(record_.chain) : "";
  call_ = dependencies_.account.place_order(record_.name, replaces, record_.renew_ms,
                                            make_response_callback(&AcmeOrder::on_order_created));
}

AcmeAccount::Done AcmeOrder::make_response_callback(ResponseHandler next) {
  return [this, next](const HttpResponseOrError& answer) {
    if (answer.error.empty()) return (this->*next)(answer);
    fail_attempt(answer.error, answer.is_transient(), answer.retry_after_ms);
  };
}

void AcmeOrder::fail_attempt(std::string why, bool is_transient, std::int64_t retry_after_ms) {
  call_.reset();
  const auto failed = dependencies_.failed;
  failed(
      {dependencies_.account.ca_settings().directory + ": " + std::move(why), is_transient, retry_after_ms});
}

void AcmeOrder::poll_order() {
  call_ =
      dependencies_.account.post(record_.order.url, "", make_response_callback(&AcmeOrder::on_order_status));
}

void AcmeOrder::schedule_poll(const HttpResponseOrError& last) {
  poll_.arm(std::max(pause_ms_, std::min(last.retry_after_ms, kMaxPollRetryAfterMs)));
  pause_ms_ = std::min(pause_ms_ * 2, kMaxPollPauseMs);
}

void AcmeOrder::on_order_created(const HttpResponseOrError& answer) {
  if (answer.location.empty() || sanitize_text(answer.location) != answer.location)
    return fail_attempt("the authority's response has no valid order URL (Location header)");
  Result<std::string> key = make_private_key();
  if (!key) return fail_attempt(key.error().context);
  record_.order = {answer.location, dependencies_.account.ca_settings().directory, *std::move(key), "", 0};
  dependencies_.save(record_, [this, answer] { on_order_status(answer); });
}

void AcmeOrder::on_order_status(const HttpResponseOrError& answer) {
  const std::string status = get_json_string_member(answer.json, "status");
  if (status == "valid") {
    call_ = dependencies_.account.post(get_json_string_member(answer.json, "certificate"), "",
                                       make_response_callback(&AcmeOrder::on_certificate));
    return;
  }
  if (status == "ready" && !has_finalized_)
    return send_finalize_request(get_json_string_member(answer.json, "finalize"));
  if (status == "ready" && !refusal_.empty()) return fail_attempt(refusal_);
  if (status == "ready" || status == "processing") return schedule_poll(answer);
  is_invalid_ = status != "pending";
  if (is_invalid_ && refusal_.empty()) refusal_ = error_in(answer.json);
  if (is_invalid_ && refusal_.empty()) refusal_ = "the order is '" + status + "'";
  const std::vector<wire::Json>& authorizations = items_in(answer.json, "authorizations");
  if (authorizations.empty()) return fail_attempt(is_invalid_ ? refusal_ : "the order has no authorization");
  // Fetch the authorization even if the order is invalid, because it holds the failure reason.
  call_ = dependencies_.account.post(authorizations.front().text(), "",
                                     make_response_callback(&AcmeOrder::on_authorization));
}

void AcmeOrder::on_authorization(const HttpResponseOrError& answer) {
  const std::string status = get_json_string_member(answer.json, "status");
  if (is_invalid_ || (status != "pending" && status != "valid"))
    return fail_attempt(failure_reason(answer.json));
  const std::vector<wire::Json>& offered = items_in(answer.json, "challenges");
  const bool is_running = std::any_of(offered.begin(), offered.end(), [](const wire::Json& challenge) {
    return get_json_string_member(challenge, "status") == "processing";
  });
  if (status == "valid" || has_started_challenge_ || is_running) return schedule_poll(answer);
  for (const std::string_view type : dependencies_.challenges) {
    for (const wire::Json& challenge : offered) {
      if (get_json_string_member(challenge, "type") == type) return prepare_challenge(challenge);
    }
  }
  fail_attempt("the authority does not offer the challenge " + std::string(dependencies_.challenges.front()));
}

void AcmeOrder::prepare_challenge(const wire::Json& challenge) {
  has_started_challenge_ = true;
  challenge_url_ = get_json_string_member(challenge, "url");
  // Save the challenge for the edges only if it is TLS-ALPN-01. The other types need no saved state: edges
  // compute the HTTP-01 response from the account key's thumbprint, and DNS-PERSIST-01 uses a TXT record that
  // the operator publishes once.
  if (get_json_string_member(challenge, "type") != kTlsChallenge) return propagation_timer_.arm(0);
  const std::string token = get_json_string_member(challenge, "token");
  if (!is_challenge_token(token)) return fail_attempt("the token of the challenge is malformed");
  record_.order.challenge = token + "." + jwk_thumbprint(dependencies_.account.key());
  dependencies_.save(record_, [this] { propagation_timer_.arm(0); });
}

void AcmeOrder::request_validation() {
  if (waited_ms_ < kMaxPropagationWaitMs && !dependencies_.has_propagated(record_)) {
    waited_ms_ += kPropagationPollMs;
    return propagation_timer_.arm(kPropagationPollMs);
  }
  call_ = dependencies_.account.post(challenge_url_, "{}", [this](const HttpResponseOrError& sent) {
    on_challenge_or_finalize_response(sent);
  });
}

void AcmeOrder::send_finalize_request(const std::string& url) {
  has_finalized_ = true;
  refusal_.clear();
  const Result<std::string> request = make_host_csr(record_.order.key, record_.name);
  if (!request) return fail_attempt(request.error().context);
  call_ = dependencies_.account.post(
      url, R"({"csr":")" + to_base64url(*request) + R"("})",
      [this](const HttpResponseOrError& sent) { on_challenge_or_finalize_response(sent); });
}

// Handles the response to a challenge validation or finalize request. After a rejection, polls the order
// status instead of failing. The CA also rejects a request that an earlier process already made, so the order
// may still succeed.
void AcmeOrder::on_challenge_or_finalize_response(const HttpResponseOrError& answer) {
  if (answer.is_transient()) return fail_attempt(answer.error, true, answer.retry_after_ms);
  refusal_ = answer.error;
  pause_ms_ = 50;
  schedule_poll(answer);
}

void AcmeOrder::on_certificate(const HttpResponseOrError& answer) {
  const std::string& chain = answer.body;
  const Result<CertificateInfo> info = read_certificate(chain);
  if (!info || chain.size() > wire::kMaxChainBytes || !wire::is_utf8(chain) || !split_certificates(chain))
    return fail_attempt("the certificate cannot be read", false, kRefusedPauseMs);
  if (std::find(info->names.begin(), info->names.end(), record_.name) == info->names.end() ||
      !is_certificate_for_key(chain, record_.order.key))
    return fail_attempt("the certificate is for another name or another key", false, kRefusedPauseMs);
  const std::int64_t now_ms = dependencies_.loop.wall_ms();
  if (info->not_after_ms <= std::max(now_ms, info->not_before_ms) || info->not_before_ms < 0)
    return fail_attempt("the certificate has expired; check the clock of this machine", false,
                        kRefusedPauseMs);
  const auto issued = dependencies_.issued;
  issued(apply_issued_certificate(record_, chain, info->not_before_ms, info->not_after_ms, now_ms));
}

std::string AcmeOrder::failure_reason(const wire::Json& authorization) const {
  for (const wire::Json& challenge : items_in(authorization, "challenges")) {
    const std::string error = error_in(challenge);
    if (error.empty()) continue;
    const std::string type = get_json_string_member(challenge, "type");
    std::string why = type;
    why.append(": ").append(error);
    const std::vector<wire::Json>& issuers = items_in(challenge, "issuer-domain-names");
    if (type != kDnsChallenge || issuers.empty()) return why;
    why.append("; publish this record: _validation-persist").append(record_.name, 1).append(". TXT \"");
    why.append(issuers.front().text()).append("; accounturi=").append(dependencies_.account.url());
    return why.append("; policy=wildcard\"");
  }
  return refusal_.empty() ? "the authorization is '" + get_json_string_member(authorization, "status") + "'"
                          : refusal_;
}

}  // namespace meridian::acme

#include "lib/acme/order.h"

#include <algorithm>
#include <utility>

#include "lib/net/certificates.h"

namespace meridian::acme {
namespace {

constexpr std::int64_t kSpreadLookMs = 50;
constexpr std::int64_t kMostPollPauseMs = 5000;
// Some authorities ask for a day, and are ready within a minute.
constexpr std::int64_t kMostAskedPauseMs = 30'000;
// After a certificate that we cannot use. Each further order would issue one, and authorities limit these.
constexpr std::int64_t kRefusedPauseMs = 24 * kHourMs;

const std::vector<wire::Json>& items_in(const wire::Json& object, std::string_view name) {
  static const std::vector<wire::Json> kNone;
  const wire::Json* const member = object.find(name);
  return member == nullptr ? kNone : member->items();
}

std::string error_in(const wire::Json& object) {
  const wire::Json* const error = object.find("error");
  return error == nullptr ? "" : problem_text(*error);
}

}  // namespace

Order::Order(Parts parts, Record record)
    : parts_(std::move(parts)),
      record_(std::move(record)),
      poll_(parts_.loop, [this] { read_order(); }),
      spread_(parts_.loop, [this] { send_proof(); }),
      deadline_(parts_.loop, [this] { give_up("the order did not complete within five minutes", true); }) {
  deadline_.arm(kMostMs);
  const std::string& directory = parts_.account.authority().directory;
  if (record_.order.authority == directory) {
    read_order();
    return;
  }
  const std::string replaces = record_.authority == directory ? renewal_id(record_.chain) : "";
  call_ = parts_.account.new_order(record_.name, replaces, record_.renew_ms, then(&Order::on_placed));
}

Account::Done Order::then(Step next) {
  return [this, next](const Answer& answer) {
    if (answer.error.empty()) return (this->*next)(answer);
    give_up(answer.error, answer.is_passing(), answer.retry_after_ms);
  };
}

void Order::give_up(std::string why, bool is_passing, std::int64_t retry_after_ms) {
  call_.reset();
  const auto failed = parts_.failed;
  failed({parts_.account.authority().directory + ": " + std::move(why), is_passing, retry_after_ms});
}

void Order::read_order() { call_ = parts_.account.post(record_.order.url, "", then(&Order::on_order)); }

void Order::read_later(const Answer& last) {
  poll_.arm(std::max(pause_ms_, std::min(last.retry_after_ms, kMostAskedPauseMs)));
  pause_ms_ = std::min(pause_ms_ * 2, kMostPollPauseMs);
}

void Order::on_placed(const Answer& answer) {
  if (answer.location.empty() || printable(answer.location) != answer.location)
    return give_up("the authority's response has no valid order URL (Location header)");
  Result<std::string> key = make_private_key();
  if (!key) return give_up(key.error().context);
  record_.order = {answer.location, parts_.account.authority().directory, *std::move(key), "", 0};
  parts_.save(record_, [this, answer] { on_order(answer); });
}

void Order::on_order(const Answer& answer) {
  const std::string status = text_in(answer.json, "status");
  if (status == "valid") {
    call_ = parts_.account.post(text_in(answer.json, "certificate"), "", then(&Order::on_certificate));
    return;
  }
  if (status == "ready" && !has_finalized_) return finalize(text_in(answer.json, "finalize"));
  if (status == "ready" && !refusal_.empty()) return give_up(refusal_);
  if (status == "ready" || status == "processing") return read_later(answer);
  is_invalid_ = status != "pending";
  if (is_invalid_ && refusal_.empty()) refusal_ = error_in(answer.json);
  if (is_invalid_ && refusal_.empty()) refusal_ = "the order is '" + status + "'";
  const std::vector<wire::Json>& authorizations = items_in(answer.json, "authorizations");
  if (authorizations.empty()) return give_up(is_invalid_ ? refusal_ : "the order has no authorization");
  // Of an invalid order too, because the reason stands there.
  call_ = parts_.account.post(authorizations.front().text(), "", then(&Order::on_authorization));
}

void Order::on_authorization(const Answer& answer) {
  const std::string status = text_in(answer.json, "status");
  if (is_invalid_ || (status != "pending" && status != "valid")) return give_up(why_invalid(answer.json));
  const std::vector<wire::Json>& offered = items_in(answer.json, "challenges");
  const bool is_running = std::any_of(offered.begin(), offered.end(), [](const wire::Json& challenge) {
    return text_in(challenge, "status") == "processing";
  });
  if (status == "valid" || has_proven_ || is_running) return read_later(answer);
  for (const std::string_view type : parts_.challenges) {
    for (const wire::Json& challenge : offered) {
      if (text_in(challenge, "type") == type) return prove(challenge);
    }
  }
  give_up("the authority does not offer the challenge " + std::string(parts_.challenges.front()));
}

void Order::prove(const wire::Json& challenge) {
  has_proven_ = true;
  challenge_url_ = text_in(challenge, "url");
  // Edges answer HTTP-01 by the thumbprint, and the record in DNS stands.
  if (text_in(challenge, "type") != kTlsChallenge) return spread_.arm(0);
  const std::string token = text_in(challenge, "token");
  if (!is_token(token)) return give_up("the token of the challenge is malformed");
  record_.order.challenge = token + "." + thumbprint_of(parts_.account.key());
  parts_.save(record_, [this] { spread_.arm(0); });
}

void Order::send_proof() {
  if (waited_ms_ < kMostSpreadMs && !parts_.has_spread(record_)) {
    waited_ms_ += kSpreadLookMs;
    return spread_.arm(kSpreadLookMs);
  }
  call_ = parts_.account.post(challenge_url_, "{}", [this](const Answer& sent) { on_sent(sent); });
}

void Order::finalize(const std::string& url) {
  has_finalized_ = true;
  refusal_.clear();
  const Result<std::string> request = make_host_request(record_.order.key, record_.name);
  if (!request) return give_up(request.error().context);
  call_ = parts_.account.post(url, R"({"csr":")" + to_base64url(*request) + R"("})",
                              [this](const Answer& sent) { on_sent(sent); });
}

// The authority refuses a step that an earlier process has taken. The order says whether that is so.
void Order::on_sent(const Answer& answer) {
  if (answer.is_passing()) return give_up(answer.error, true, answer.retry_after_ms);
  refusal_ = answer.error;
  pause_ms_ = 50;
  read_later(answer);
}

void Order::on_certificate(const Answer& answer) {
  const std::string& chain = answer.body;
  const Result<CertificateInfo> info = read_certificate(chain);
  if (!info || chain.size() > wire::kMostChainBytes || !wire::is_utf8(chain) || !split_certificates(chain))
    return give_up("the certificate cannot be read", false, kRefusedPauseMs);
  if (std::find(info->names.begin(), info->names.end(), record_.name) == info->names.end() ||
      !is_for_key(chain, record_.order.key))
    return give_up("the certificate is for another name or another key", false, kRefusedPauseMs);
  const std::int64_t now_ms = parts_.loop.wall_ms();
  if (info->not_after_ms <= std::max(now_ms, info->not_before_ms) || info->not_before_ms < 0)
    return give_up("the certificate has expired; check the clock of this machine", false, kRefusedPauseMs);
  const auto issued = parts_.issued;
  issued(after_issue(record_, chain, info->not_before_ms, info->not_after_ms, now_ms));
}

std::string Order::why_invalid(const wire::Json& authorization) const {
  for (const wire::Json& challenge : items_in(authorization, "challenges")) {
    const std::string error = error_in(challenge);
    if (error.empty()) continue;
    const std::string type = text_in(challenge, "type");
    std::string why = type;
    why.append(": ").append(error);
    const std::vector<wire::Json>& issuers = items_in(challenge, "issuer-domain-names");
    if (type != kDnsChallenge || issuers.empty()) return why;
    why.append("; publish this record: _validation-persist").append(record_.name, 1).append(". TXT \"");
    why.append(issuers.front().text()).append("; accounturi=").append(parts_.account.url());
    return why.append("; policy=wildcard\"");
  }
  return refusal_.empty() ? "the authorization is '" + text_in(authorization, "status") + "'" : refusal_;
}

}  // namespace meridian::acme

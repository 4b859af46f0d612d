#include "lib/acme/account.h"

#include <filesystem>
#include <fstream>
#include <iomanip>
#include <utility>

#include "lib/acme/messages.h"

namespace meridian::acme {
namespace {

// Of one call, for refused nonces and the like.
constexpr unsigned kMostRepeats = 20;
constexpr int kMostBindingKeyBytes = 1024;
constexpr std::int64_t kSkewDayMs = 86'400'000;

}  // namespace

Account::Account(EventLoop& loop, Resolver& resolver, const Settings& settings, Authority authority,
                 AccountKey key)
    : loop_(loop),
      authority_(std::move(authority)),
      contact_(settings.contact),
      key_(std::move(key)),
      web_(loop, resolver, authority_.ca_file, settings.timeout_ms),
      soon_(loop, [this] { go_on(); }) {}

Account::Ticket Account::new_order(std::string name, std::string replaces, std::int64_t due_ms, Done done) {
  return enqueue({Call::Kind::kOrder, std::move(name), std::move(replaces), due_ms}, std::move(done));
}

Account::Ticket Account::post(std::string url, std::string payload, Done done) {
  return enqueue({Call::Kind::kPost, std::move(url), std::move(payload)}, std::move(done));
}

Account::Ticket Account::renewal_info(std::string id, Done done) {
  return enqueue({Call::Kind::kRenewalInfo, std::move(id), ""}, std::move(done));
}

Account::Ticket Account::enqueue(Call call, Done done) {
  auto ticket = std::make_shared<Done>(std::move(done));
  call.done = ticket;
  calls_.push_back(std::move(call));
  soon_.schedule();
  return ticket;
}

void Account::go_on() {
  if (running_ != nullptr) return;
  while (!calls_.empty() && calls_.front().done.expired()) calls_.pop_front();
  if (calls_.empty()) return;
  const Call& call = calls_.front();
  if (directory_.is(wire::Json::Kind::kNull))
    return send("GET", authority_.directory, "", &Account::on_directory);
  if (call.kind == Call::Kind::kRenewalInfo) {
    std::string url = text_in(directory_, "renewalInfo");
    if (!url.empty())
      return send("GET", url.append(url.ends_with('/') ? "" : "/") + call.subject, "", &Account::finish);
    Answer none = no_answer("the authority offers no renewal information");
    none.status = 404;
    return finish(none);
  }
  if (nonce_.empty()) return send("HEAD", text_in(directory_, "newNonce"), "", &Account::on_nonce);
  if (url_.empty()) return find_account();
  if (call.kind == Call::Kind::kPost) return send_signed(call.subject, call.payload, &Account::on_answer);
  send_order(call);
}

// Under such a clock the new certificate would be due at once too, until the authority's limits are used up.
void Account::send_order(const Call& call) {
  if (clock_offset_ms_) {
    const std::int64_t its_ms = loop_.now_ms() + *clock_offset_ms_;
    const std::int64_t days = (loop_.wall_ms() - its_ms) / kSkewDayMs;
    if (days > 0 && call.due_ms > its_ms) {
      // The next call reads the authority's clock again.
      return finish(no_answer("the renewal is not due: the clock of this machine is " + std::to_string(days) +
                              " d ahead of the authority's; set it"));
    }
  }
  send_signed(text_in(directory_, "newOrder"), order_payload(call), &Account::on_answer);
}

void Account::send(std::string method, const std::string& url, std::string body, Step next) {
  if (!url.starts_with("https://"))
    return finish(no_answer("the authority names '" + printable(url) + "', which is not an https url"));
  running_ = web_.send(std::move(method), url, std::move(body), [this, next](const Answer& answer) {
    running_.reset();
    soon_.schedule();
    if (!answer.nonce.empty()) nonce_ = answer.nonce;
    clock_offset_ms_ = answer.date_ms > 0 ? std::optional(answer.date_ms - loop_.now_ms()) : std::nullopt;
    if (!repeats(answer)) (this->*next)(answer);
  });
}

void Account::send_signed(const std::string& url, std::string_view payload, Step next) {
  send("POST", url, signed_request(key_, url_, std::exchange(nonce_, ""), url, payload), next);
}

// Whether the same step is taken again at once (RFC 8555 section 6.5).
bool Account::repeats(const Answer& answer) {
  Call& call = calls_.front();
  if (answer.was_cut) return !std::exchange(call.was_cut, true);
  return answer.is_problem("badNonce") && ++call.repeats <= kMostRepeats;
}

void Account::on_directory(const Answer& answer) {
  if (!answer.error.empty()) return finish(answer);
  if (text_in(answer.json, "newOrder").empty()) return finish(no_answer("this is not an ACME directory"));
  directory_ = answer.json;
}

void Account::on_nonce(const Answer& answer) {
  if (nonce_.empty())
    finish(answer.error.empty() ? no_answer("the authority's response has no nonce") : answer);
}

// Looks before it registers, because some authorities take a binding only once.
void Account::find_account() {
  const Result<std::string> payload =
      is_unknown_ ? registration() : Result<std::string>(R"({"onlyReturnExisting":true})");
  if (!payload) return finish(no_answer(payload.error().context));
  send_signed(text_in(directory_, "newAccount"), *payload, &Account::on_account);
}

void Account::on_account(const Answer& answer) {
  // Authorities that want a binding do not all say "accountDoesNotExist".
  if (!std::exchange(is_unknown_, false) && !answer.error.empty() && !answer.is_passing()) {
    is_unknown_ = true;
    return;
  }
  if (!answer.error.empty()) return finish(answer);
  if (answer.location.empty())
    return finish(no_answer("the authority's response has no account URL (Location header)"));
  url_ = answer.location;
}

void Account::on_answer(const Answer& answer) {
  Call& call = calls_.front();
  if (answer.is_problem("accountDoesNotExist") && ++call.repeats <= kMostRepeats) return url_.clear();
  // An order that was given up may have replaced the certificate already.
  if (call.kind == Call::Kind::kOrder && !call.payload.empty() && !answer.error.empty() &&
      !answer.is_passing())
    return call.payload.clear();
  finish(answer);
}

void Account::finish(const Answer& answer) {
  const Ticket done = calls_.front().done.lock();
  calls_.pop_front();
  soon_.schedule();
  // The authority may have moved its resources.
  if (answer.status == 0 || (answer.status == 404 && !answer.body.empty())) directory_ = {};
  if (done != nullptr) (*done)(answer);
}

std::string Account::order_payload(const Call& call) const {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("identifiers").begin_array().begin_object();
  writer.key("type").string("dns").key("value").string(call.subject).end_object().end_array();
  if (!call.payload.empty() && directory_.find("renewalInfo") != nullptr)
    writer.key("replaces").string(call.payload);
  if (!authority_.profile.empty()) writer.key("profile").string(authority_.profile);
  writer.end_object();
  return text;
}

Result<std::string> Account::registration() const {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("termsOfServiceAgreed").flag(true);
  if (!contact_.empty()) writer.key("contact").begin_array().string("mailto:" + contact_).end_array();
  if (!authority_.eab_id.empty()) {
    std::string line;
    // A fleet's document may name any path, and a device or a pipe would stop the loop.
    std::error_code error;
    if (std::filesystem::is_regular_file(authority_.eab_key_file, error))
      std::ifstream(authority_.eab_key_file) >> std::setw(kMostBindingKeyBytes) >> line;
    const std::optional<std::string> secret = read_base64url(line);
    if (!secret || secret->empty()) {
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  "cannot read a key in base64url from " + authority_.eab_key_file);
    }
    writer.key("externalAccountBinding")
        .raw(account_binding(key_, authority_.eab_id, *secret, text_in(directory_, "newAccount")));
  }
  writer.end_object();
  return text;
}

}  // namespace meridian::acme

#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/acme/account.h"
#include "lib/acme/dns_challenge_publisher.h"
#include "lib/acme/schedule.h"

namespace meridian::acme {

// One attempt to obtain one certificate for one or more hosts (RFC 8555 section 7.4). The order and its key
// are stored in each host's record before any challenge is answered, and each later step depends only on the
// order status at the CA. Any process can therefore resume at any point, and the CA issues only one
// certificate. Use from one event loop only.
class AcmeOrder {
 public:
  // Timeout of the attempt, not counting the wait for a TXT record. A later attempt resumes the order.
  static constexpr std::int64_t kTimeoutMs = 300'000;
  // Maximum wait for the challenge to reach all edges and name servers. After it, validation is requested
  // anyway.
  static constexpr std::int64_t kMaxPropagationWaitMs = 20'000;

  using Records = std::vector<Record>;
  struct Dependencies {
    EventLoop& loop;
    AcmeAccount& account;
    DnsChallengePublisher& dns;
    DnsSettings dns_settings;
    std::vector<std::string_view> challenges;  // challenge types in order of preference

    // Returns true once every edge has received the ACME challenge saved in this certificate record, and can
    // answer the CA's validation request.
    std::function<bool(const Record&)> has_propagated;
    // Callback that stores the certificate records and then calls `then`, unless the order attempt has ended
    // meanwhile.
    std::function<void(const Records&, std::function<void()> then)> save;
    // Called for a host that the CA has left out of the order. The host is then no longer part of the
    // attempt.
    std::function<void(const std::string&)> omitted;
    // Result callbacks: exactly one of `issued` and `failed` is called, once. Either may destroy the
    // AcmeOrder.
    std::function<void(const Records&)> issued;
    std::function<void(const OrderFailure&)> failed;
  };
  // Resumes the records' pending order if it was placed at this CA; otherwise places a new order. All records
  // must have the same order, or none. A wildcard must be alone.
  AcmeOrder(Dependencies parts, Records records);

 private:
  struct Authorization {
    enum class State : std::uint8_t { kNew, kPrepared, kStarted, kValid, kFailed };
    std::string url;
    State state = State::kNew;
    std::string host = {};
    std::string challenge_url = {};
    std::string error = {};  // may also be set in kStarted, while the CA retries the validation
  };
  using ResponseHandler = void (AcmeOrder::*)(const HttpResponseOrError&);
  std::vector<std::string> host_names() const;
  void place_order();
  void post(std::string url, std::string payload, ResponseHandler next);
  void send_request();
  void poll_order();
  void schedule_poll(std::int64_t retry_after_ms = 0);
  void on_order_created(const HttpResponseOrError& answer);
  void on_order_status(const HttpResponseOrError& answer);
  void fetch_next_authorization();
  void on_authorization(const HttpResponseOrError& answer);
  void prepare_challenge(Authorization& authorization, const wire::Json& offered);
  void on_all_authorizations_fetched();
  void publish_challenges();
  void request_validation();
  void on_challenge_response(const HttpResponseOrError& answer);
  void send_finalize_request(const std::string& url);
  void on_finalize_response(const HttpResponseOrError& answer);
  void on_certificate(const HttpResponseOrError& answer);
  void on_deadline();
  bool has_authorization_in(Authorization::State state) const;
  std::string challenge_error(const wire::Json& authorization) const;
  void fail_by_response(const HttpResponseOrError& answer);
  void fail_by_problem(const wire::Json& problem, OrderFailure failure);
  void fail_attempt(OrderFailure failure);

  const Dependencies dependencies_;
  Records records_;
  std::vector<std::string> identifiers_;  // the names in the CA's order
  std::vector<Authorization> authorizations_;
  std::size_t current_ = 0;  // index of the authorization whose request is in flight
  // The request in flight, kept for retries.
  struct Request {
    std::string url;
    std::string payload;
    ResponseHandler next = nullptr;
    unsigned retries = 0;
  } request_;
  std::string status_;       // the last status of the order
  wire::Json problem_;       // the CA's error for the order or its finalization
  std::string dns_hint_;     // see DnsChallengePublisher::Outcome
  bool needs_save_ = false;  // a challenge has changed a record
  bool has_finalized_ = false;
  unsigned early_finalizations_ = 0;
  unsigned polls_after_failure_ = 0;
  std::int64_t pause_ms_ = 50;
  std::int64_t asked_pause_ms_ = 0;  // Retry-After of the last authorization
  std::int64_t waited_ms_ = 0;       // time spent waiting for the challenge to reach the edges
  AcmeAccount::RequestHandle call_;
  DnsChallengePublisher::Handle publication_;
  Timer poll_;
  Timer retry_;
  Timer propagation_timer_;
  Timer deadline_;
};

}  // namespace meridian::acme

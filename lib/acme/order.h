#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/acme/account.h"
#include "lib/acme/schedule.h"

namespace meridian::acme {

// One attempt to obtain a certificate for one host (RFC 8555 section 7.4). The order and its key are stored
// before any challenge is answered, and each later step depends only on the order status at the CA. Any
// process can therefore resume at any point, and the CA issues only one certificate. Use from one event loop
// only.
class AcmeOrder {
 public:
  // Timeout of the whole attempt.
  static constexpr std::int64_t kTimeoutMs = 300'000;
  // Maximum wait for the challenge to reach all edges. After it, validation is requested anyway.
  static constexpr std::int64_t kMaxPropagationWaitMs = 20'000;

  struct Dependencies {
    EventLoop& loop;
    AcmeAccount& account;
    std::vector<std::string_view> challenges;  // challenge types in order of preference

    // Returns true once every edge has received the ACME challenge saved in this certificate record, and can
    // answer the CA's validation request.
    std::function<bool(const Record&)> has_propagated;
    // Callback that stores the certificate record and then calls `then`, unless the order attempt has ended
    // meanwhile.
    std::function<void(const Record&, std::function<void()> then)> save;
    // Result callbacks: exactly one of `issued` and `failed` is called, once. Either may destroy the
    // AcmeOrder.
    std::function<void(Record)> issued;
    std::function<void(OrderFailure)> failed;
  };
  // Resumes the record's pending order if it was placed at this CA; otherwise places a new order.
  AcmeOrder(Dependencies parts, Record record);

 private:
  using ResponseHandler = void (AcmeOrder::*)(const HttpResponseOrError&);
  AcmeAccount::Done make_response_callback(ResponseHandler next);
  void poll_order();
  void schedule_poll(const HttpResponseOrError& last);
  void on_order_created(const HttpResponseOrError& answer);
  void on_order_status(const HttpResponseOrError& answer);
  void on_authorization(const HttpResponseOrError& answer);
  void prepare_challenge(const wire::Json& challenge);
  void request_validation();
  void send_finalize_request(const std::string& url);
  void on_challenge_or_finalize_response(const HttpResponseOrError& answer);
  void on_certificate(const HttpResponseOrError& answer);
  std::string failure_reason(const wire::Json& authorization) const;
  void fail_attempt(std::string why, bool is_transient = false, std::int64_t retry_after_ms = 0);

  const Dependencies dependencies_;
  Record record_;
  bool has_started_challenge_ = false;
  bool has_finalized_ = false;
  bool is_invalid_ = false;
  std::string refusal_;  // error text that the CA returned for the order, its challenge or its finalization
  std::string challenge_url_;
  std::int64_t pause_ms_ = 50;
  std::int64_t waited_ms_ = 0;  // time spent waiting for the challenge to reach the edges
  AcmeAccount::RequestHandle call_;
  Timer poll_;
  Timer propagation_timer_;
  Timer deadline_;
};

}  // namespace meridian::acme

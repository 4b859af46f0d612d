#pragma once

#include <functional>
#include <string>
#include <vector>

#include "lib/acme/account.h"
#include "lib/acme/schedule.h"

namespace meridian::acme {

// One attempt to get the certificate of one host (RFC 8555 section 7.4). The order and its key are stored
// before anything is proven, and each further step follows from what the authority says of the order. So any
// process can continue at any point, and the authority issues one certificate. On one loop.
class Order {
 public:
  // The whole attempt.
  static constexpr std::int64_t kTimeoutMs = 300'000;
  // After this time the authority is asked to validate, even if an edge lacks the challenge.
  static constexpr std::int64_t kMaxPropagationWaitMs = 20'000;

  struct Dependencies {
    EventLoop& loop;
    Account& account;
    std::vector<std::string_view> challenges;  // see Attempt
    // Whether every edge can answer the challenge of the stored record.
    std::function<bool(const Record&)> has_propagated;
    // Stores the record, and calls `then` unless the attempt has ended meanwhile.
    std::function<void(const Record&, std::function<void()> then)> save;
    // One of these is called once, and may destroy the order.
    std::function<void(Record)> issued;
    std::function<void(OrderFailure)> failed;
  };
  // Continues the record's order if that is at this authority.
  Order(Dependencies parts, Record record);

 private:
  using Step = void (Order::*)(const HttpResult&);
  Account::Done on_success_call(Step next);
  void poll_order();
  void schedule_poll(const HttpResult& last);
  void on_order_created(const HttpResult& answer);
  void on_order(const HttpResult& answer);
  void on_authorization(const HttpResult& answer);
  void prepare_challenge(const wire::Json& challenge);
  void request_validation();
  void finalize(const std::string& url);
  void on_step_response(const HttpResult& answer);
  void on_certificate(const HttpResult& answer);
  std::string failure_reason(const wire::Json& authorization) const;
  void fail_attempt(std::string why, bool is_passing = false, std::int64_t retry_after_ms = 0);

  const Dependencies parts_;
  Record record_;
  bool has_proven_ = false;
  bool has_finalized_ = false;
  bool is_invalid_ = false;
  std::string refusal_;  // the authority's objection to the order, or to a step of it
  std::string challenge_url_;
  std::int64_t pause_ms_ = 50;
  std::int64_t waited_ms_ = 0;  // for the edges
  Account::RequestHandle call_;
  Timer poll_;
  Timer propagation_timer_;
  Timer deadline_;
};

}  // namespace meridian::acme

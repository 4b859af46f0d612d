#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/acme/settings.h"
#include "lib/acme/web.h"
#include "lib/net/acme_keys.h"

namespace meridian::acme {

// Our account at one authority (RFC 8555). Sends signed requests one after the other, and gets what they need
// first: the directory, a nonce, and the account's url. The key alone finds the account again, so nothing
// else is stored. On one loop.
class Account {
 public:
  Account(EventLoop& loop, Resolver& resolver, const Settings& settings, CaSettings authority,
          AccountKey key);

  // Is called once, never inside the request, and must not destroy the account.
  using Done = std::function<void(const HttpResult&)>;
  // Dropping it cancels the call.
  using RequestHandle = std::shared_ptr<Done>;

  // `replaces`: the renewal_id() of the certificate so far; may be empty. Fails without an order if
  // `due_ms` has come only because the clock of this machine is far ahead of the authority's.
  [[nodiscard]] RequestHandle new_order(std::string name, std::string replaces, std::int64_t due_ms,
                                        Done done);
  // An empty payload only reads.
  [[nodiscard]] RequestHandle post(std::string url, std::string payload, Done done);
  // RFC 9773. Status 404: the authority suggests nothing.
  [[nodiscard]] RequestHandle renewal_info(std::string id, Done done);

  const CaSettings& authority() const { return authority_; }
  const AccountKey& key() const { return key_; }
  // Empty before the first signed request.
  const std::string& url() const { return url_; }

 private:
  struct Call {
    enum class Kind : std::uint8_t { kOrder, kPost, kRenewalInfo } kind = Kind::kPost;
    std::string subject;  // the name, the url, or the id
    std::string payload;  // of an order: what it replaces
    std::int64_t due_ms = 0;
    std::weak_ptr<Done> done = {};
    unsigned repeats = 0;
    bool was_cut = false;
  };
  using Step = void (Account::*)(const HttpResult&);
  RequestHandle enqueue(Call call, Done done);
  void run_next_step();
  void send(std::string method, const std::string& url, std::string body, Step next);
  void send_signed(const std::string& url, std::string_view payload, Step next);
  bool should_retry(const HttpResult& answer);
  void send_order(const Call& call);
  void on_directory(const HttpResult& answer);
  void on_nonce(const HttpResult& answer);
  void find_account();
  void on_account(const HttpResult& answer);
  void on_signed_response(const HttpResult& answer);
  void finish_call(const HttpResult& answer);
  std::string order_payload(const Call& call) const;
  [[nodiscard]] Result<std::string> registration_payload() const;

  EventLoop& loop_;
  const CaSettings authority_;
  const std::string contact_;
  const AccountKey key_;
  UrlClient http_client_;
  wire::Json directory_;  // null: it has to be read
  std::string nonce_;
  std::string url_;
  std::optional<std::int64_t> clock_offset_ms_;  // the authority's last Date, less our steady clock
  bool needs_registration_ = false;              // the authority has said that it does not know the key
  std::deque<Call> calls_;                       // the first one runs
  std::unique_ptr<Operation> running_;
  DeferredCall soon_;
};

}  // namespace meridian::acme

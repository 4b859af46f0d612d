#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "lib/http/client.h"
#include "lib/wire/json.h"

namespace meridian::acme {

// The answer of a server, or why there is none.
struct HttpResult {
  int status = 0;     // 0: there is no answer
  std::string error;  // empty: the status is 2xx
  std::string body;
  wire::Json json;  // the body, if it is JSON
  std::string location;
  std::string nonce;
  std::int64_t date_ms = 0;  // 0: the answer has no Date
  std::int64_t retry_after_ms = 0;
  bool was_closed = false;  // the server has closed the connection, perhaps because that was idle

  // Whether the same request may succeed later.
  bool is_transient() const { return status == 0 || status == 408 || status == 429 || status >= 500; }
  // Whether the authority names this problem, such as "badNonce".
  bool is_acme_error(std::string_view type) const;
};
HttpResult failed_http_result(std::string why);

// Requests by url, for authorities and for the app that allows certificates. Follows no redirect. On one
// loop.
class UrlClient {
 public:
  // Servers that one directory may lead to.
  static constexpr std::size_t kMaxServers = 8;
  static constexpr std::size_t kMaxAnswerBytes = 256 * 1024;

  // `ca_file`: whom to trust; empty: the authorities of the system.
  UrlClient(EventLoop& loop, Resolver& resolver, std::string ca_file, std::int64_t timeout_ms)
      : loop_(loop), resolver_(resolver), ca_file_(std::move(ca_file)), timeout_ms_(timeout_ms) {}

  using Done = std::function<void(HttpResult)>;
  // A body is sent as JOSE. Calls `done` once, never inside; `done` may drop the operation.
  [[nodiscard]] std::unique_ptr<Operation> send(std::string method, const std::string& url, std::string body,
                                                Done done);

 private:
  [[nodiscard]] Result<http::Client*> client_for(const std::string& server);

  EventLoop& loop_;
  Resolver& resolver_;
  const std::string ca_file_;
  const std::int64_t timeout_ms_;
  std::shared_ptr<TlsClientContext> tls_;  // made at first use
  std::map<std::string, std::unique_ptr<http::Client>> clients_;
};

}  // namespace meridian::acme

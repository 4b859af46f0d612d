#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/login.h"
#include "lib/http/client.h"
#include "lib/wire/json.h"
#include "lib/wire/percent.h"

namespace meridian::cli {

// A random idempotency key.
std::string random_idempotency_key();

// See wire::percent_encoded().
inline std::string url_encode(std::string_view text) { return wire::percent_encoded(text); }

// Sends requests to a control plane, one after the other, and blocks until each is answered. Asks the first
// node that is ready, and another one when that goes away. For the command line.
class ApiSession {
 public:
  // `certificate_name`: for https, the name in the servers' certificates; empty: that of each host.
  [[nodiscard]] static Result<std::unique_ptr<ApiSession>> open(const SavedLogin& login,
                                                                const std::string& certificate_name = {});

  // Sends one request, and returns the JSON of the answer. An error carries the detail of the API's problem.
  [[nodiscard]] Result<wire::Json> request_json(const std::string& method, const std::string& target,
                                                std::string body = "",
                                                const std::string& idempotency_key = "",
                                                const std::string& fields = "");
  // POSTs a command with an idempotency key, which takes effect once. When the outcome is unknown and there
  // is time, sends the command again. When the outcome stays unknown, the error names the key for a retry.
  [[nodiscard]] Result<wire::Json> post_idempotent(const std::string& target, const std::string& body,
                                                   const std::string& idempotency_key,
                                                   const std::string& fields = "");
  // A secret that only the holder of the token can compute, always the same for the same name.
  std::string derive_secret(std::string_view name) const;
  // Waits.
  void pause(std::int64_t ms);
  // Limits the time of all following requests together. Each request still gets a moment, because its answer
  // tells the outcome.
  void set_timeout(std::int64_t ms);
  bool is_past_deadline() const;
  // Reads all pages of a list. `name`: the member of the answers that holds the list.
  [[nodiscard]] Result<std::vector<wire::Json>> fetch_all_pages(const std::string& path,
                                                                std::string_view name);
  // Calls `line` for each line of a stream, until the server ends it or `line` returns false.
  [[nodiscard]] Result<void> stream_lines(const std::string& target,
                                          const std::function<bool(std::string_view)>& line);
  // Calls `take` for each piece of an answer of bytes, until the whole has come or `take` returns false.
  [[nodiscard]] Result<void> stream_body(const std::string& target,
                                         const std::function<bool(std::string_view)>& on_chunk);

 private:
  ApiSession(std::unique_ptr<EventLoop> loop, std::unique_ptr<Resolver> resolver,
             std::vector<http::ServerEndpoint> servers, std::string token);
  http::ClientRequest build_request(const std::string& method, const std::string& target) const;
  Result<http::ClientResponse> send(const http::ClientRequest& request);
  http::Client& current_node() { return *nodes_[node_]; }
  void choose_node();
  void try_next_node() { node_ = (node_ + 1) % nodes_.size(); }

  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::vector<std::unique_ptr<http::Client>> nodes_;
  std::size_t node_ = 0;
  bool has_chosen_ = false;
  const std::string token_;
  std::int64_t deadline_ms_ = INT64_MAX;
};

}  // namespace meridian::cli

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/client/login.h"
#include "lib/http/endpoints/client.h"
#include "lib/wire/json.h"
#include "lib/wire/percent.h"

namespace meridian::cli {

// Returns a random idempotency key.
std::string random_idempotency_key();

inline std::string url_encode(std::string_view text) { return wire::percent_encode(text); }

// The CLI's blocking client for the control plane API. Sends requests one at a time to the first ready node,
// and fails over to another node.
class ApiSession {
 public:
  // `certificate_name` is the name expected in the servers' TLS certificates; if empty, each server's host
  // name.
  [[nodiscard]] static Result<std::unique_ptr<ApiSession>> open(const SavedLogin& login,
                                                                const std::string& certificate_name = {});
  // Opens a session with an edge that has no control plane.
  [[nodiscard]] static Result<std::unique_ptr<ApiSession>> open_socket(const std::string& path);
  // The URLs of the login; empty for an edge's socket.
  const std::vector<std::string>& server_urls() const { return server_urls_; }
  const std::string& current_server_url() const { return server_urls_[node_]; }
  bool is_local() const { return !nodes_.front()->server().socket_path.empty(); }

  // Sends one request and returns the response's JSON. For an API error, the message is the problem's
  // `detail`.
  [[nodiscard]] Result<wire::Json> request_json(const std::string& method, const std::string& target,
                                                std::string body = "",
                                                const std::string& idempotency_key = "",
                                                const std::string& fields = "");
  // POSTs a command with an idempotency key, and retries once if the outcome is unknown and time remains. If
  // the outcome stays unknown, the error includes the key for a manual retry.
  [[nodiscard]] Result<wire::Json> post_idempotent(const std::string& target, const std::string& body,
                                                   const std::string& idempotency_key,
                                                   const std::string& fields = "");
  // Derives a deterministic secret from `name` and the API token.
  std::string derive_secret(std::string_view name) const;
  // Blocks for `ms` milliseconds.
  void sleep_ms(std::int64_t ms);
  // Sets a deadline for all following requests together. Each request still gets a minimum timeout, so that
  // its outcome can be learned.
  void set_timeout(std::int64_t ms);
  bool is_past_deadline() const;
  // Makes the session repeat requests that no node has accepted, so that a node's restart fails no
  // command. All requests of the session together wait at most kRestartWaitMs.
  static constexpr std::int64_t kRestartWaitMs = 5000;
  void wait_for_restarting_nodes() { restart_wait_ms_ = kRestartWaitMs; }
  // Fetches all pages of a list. `name` is the JSON member that holds the items.
  [[nodiscard]] Result<std::vector<wire::Json>> fetch_all_pages(const std::string& path,
                                                                std::string_view name);
  // Calls `line` for each line of a stream, until the server ends it or `line` returns false.
  [[nodiscard]] Result<void> stream_lines(const std::string& target,
                                          const std::function<bool(std::string_view)>& line);
  // Calls `on_chunk` for each chunk of the response body, until the body ends or `on_chunk` returns false.
  [[nodiscard]] Result<void> stream_body(const std::string& target,
                                         const std::function<bool(std::string_view)>& on_chunk);

 private:
  ApiSession(std::unique_ptr<EventLoop> loop, std::unique_ptr<Resolver> resolver,
             std::vector<http::ServerEndpoint> servers, std::string token);
  http::ClientRequest build_request(const std::string& method, const std::string& target) const;
  Result<http::ClientResponse> send(const http::ClientRequest& request);
  Result<http::ClientResponse> send_to_any_node(
      const http::ClientRequest& request, const std::function<Result<http::ClientResponse>()>& send_once);
  Result<void> stream(const http::ClientRequest& request,
                      const std::function<bool(std::string_view)>& on_chunk);
  http::HttpClient& current_node_client() { return *nodes_[node_]; }
  void select_ready_node();
  void switch_to_next_node();

  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::vector<std::unique_ptr<http::HttpClient>> nodes_;
  std::vector<std::string> server_urls_;
  std::size_t node_ = 0;
  bool has_chosen_ = false;
  std::map<std::size_t, std::int64_t> skipped_until_ms_;  // by node; never holds all of them
  const std::string token_;
  std::int64_t deadline_ms_ = INT64_MAX;
  std::int64_t restart_wait_ms_ = 0;  // the remaining time
};

// Adds the nodes that the session's node lists to the user's own login at `path`, so that commands outlast
// the loss of the nodes that were named at the login. Puts the session's node first. Ignores failures.
void add_listed_nodes_to_login(ApiSession& session, const std::string& path);

}  // namespace meridian::cli

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/endpoints/client.h"
#include "lib/wire/json.h"

namespace meridian::control {

struct EtcdOptions {
  std::vector<http::ServerEndpoint> endpoints;  // must not be empty
  std::string prefix = "/meridian/";  // prefix of all keys; EtcdStore appends a trailing `/` if missing

  // Timeout for one etcd member, after which the next member is tried. It is short, because a member that has
  // lost its leader cannot respond. It grows for distant members.
  std::int64_t attempt_ms = 300;
  // Total timeout for all attempts. Longer than an etcd leader election (default election timeout: 1 s).
  std::int64_t budget_ms = 4000;
  std::int64_t lease_ms = 5000;
};

// A client for an etcd cluster, using its JSON gateway. Each request goes to the etcd member that last
// responded. If that member fails or times out, the next member is tried until the total timeout expires. A
// request may therefore execute twice, so callers must make it idempotent.
//
// Runs on one event loop. Destroying the client cancels all requests.
class EtcdClient {
 public:
  EtcdClient(EventLoop& loop, Resolver& resolver, const EtcdOptions& options);
  ~EtcdClient();

  using Done = std::function<void(Result<wire::Json>)>;
  // POSTs to `path` and calls `done` asynchronously. Fails with kTimeout or kUnavailable if no server
  // responded, or kTooLarge if etcd's quota is exhausted.
  void send_request(std::string path, std::string body, Done done);
  // Overload with a custom per-attempt timeout, for slow requests.
  void send_request(std::string path, std::string body, std::int64_t attempt_ms, Done done);

  // Calls `changed` whenever `key` may have changed, and after each interruption. Reconnects automatically.
  // Call only once.
  void watch(std::string key, std::function<void()> changed);

 private:
  class PendingRequest;
  class Watch;

  // preferred_server() returns the server to try next; on_server_failed() records that a server did not
  // respond.
  http::HttpClient& preferred_server(std::size_t& index);
  void on_server_failed(std::size_t index);
  void finish_request(PendingRequest& pending, Result<wire::Json> answer);

  EventLoop& loop_;
  const EtcdOptions options_;
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
  std::size_t preferred_ = 0;
  std::int64_t latency_ms_ = 0;  // the decaying maximum of small requests that succeeded
  std::unordered_map<PendingRequest*, std::unique_ptr<PendingRequest>> pending_requests_;
  std::unique_ptr<Watch> watch_;
};

}  // namespace meridian::control

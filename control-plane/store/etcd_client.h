#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/wire/json.h"

namespace meridian::control {

struct EtcdOptions {
  std::vector<http::ServerEndpoint> endpoints;  // at least one
  std::string prefix = "/meridian/";            // of all keys; EtcdStore adds a missing `/` at its end
  // How long one server has to answer before the next one is asked. Short, because a server whose leader has
  // died cannot answer.
  std::int64_t attempt_ms = 300;
  // For all attempts together. Longer than an election of etcd (its default election timeout is 1 s).
  std::int64_t budget_ms = 4000;
  std::int64_t lease_ms = 5000;
};

// A client of a cluster of etcd servers, by their JSON gateway. Each request goes to the server that answered
// last. When that server fails or does not answer in time, the next one is asked, until the budget is used
// up. So a request may be carried out twice; the caller makes sure that this does no harm.
//
// On one loop. Destroying the client drops all requests.
class EtcdClient {
 public:
  EtcdClient(EventLoop& loop, Resolver& resolver, const EtcdOptions& options);
  ~EtcdClient();

  using Done = std::function<void(Result<wire::Json>)>;
  // POSTs to `path`, and calls `done` later. kTimeout or kUnavailable: no server has answered. kTooLarge:
  // etcd's quota is used up.
  void send_request(std::string path, std::string body, Done done);
  // The same with another limit for each attempt, for requests that take a server longer.
  void send_request(std::string path, std::string body, std::int64_t attempt_ms, Done done);

  // Calls `changed` whenever a key below `key` may have changed, and after each interruption. Reconnects by
  // itself. Call it once.
  void watch(std::string key, std::function<void()> changed);

 private:
  class PendingRequest;
  class Watch;

  // The server to ask now; and the note that a server has not answered.
  http::Client& preferred_server(std::size_t& index);
  void on_server_failed(std::size_t index);
  void finish_request(PendingRequest& pending, Result<wire::Json> answer);

  EventLoop& loop_;
  const EtcdOptions options_;
  std::vector<std::unique_ptr<http::Client>> clients_;
  std::size_t preferred_ = 0;
  std::unordered_map<PendingRequest*, std::unique_ptr<PendingRequest>> pending_requests_;
  std::unique_ptr<Watch> watch_;
};

}  // namespace meridian::control

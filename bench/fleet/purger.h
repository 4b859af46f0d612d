#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "bench/fleet/edges.h"

namespace meridian::bench {

// Sends purges at a steady rate, whether or not the ones before have been answered (an open loop), and notes
// when each was due, and answered. On a loop and thread of its own.
class Purger final : private FdHandler {
 public:
  struct Plan {
    double requests_per_s = 20;
    std::size_t requests = 100;
    std::size_t targets = 1;  // of each request
    std::size_t connections = 64;
  };
  struct Receipt {
    std::uint64_t seq = 0;  // of the last entry of the request
    std::int64_t due_ns = 0;
    std::int64_t answered_ns = 0;
  };
  Purger(EventLoop& loop, const Target& target, const Plan& plan);
  ~Purger();

  // Runs until all are answered.
  void run();
  const std::vector<Receipt>& receipts() const { return receipts_; }
  // From the first one due to the last answer.
  std::int64_t took_ns() const { return last_ns_ - begin_ns_; }

 private:
  struct Connection {
    std::unique_ptr<http::HttpClient> client;
    std::unique_ptr<AsyncOperation> operation;
    std::int64_t due_ns = 0;
  };
  void on_fd_ready(bool readable, bool writable) override;
  void pump();
  void send(Connection& connection, std::int64_t due_ns);
  void on_answer(Connection& connection, const Result<http::ClientResponse>& answer);
  std::string body_of(std::size_t number) const;

  EventLoop& loop_;
  const Target target_;
  const Plan plan_;
  const http::ServerEndpoint server_;
  const std::unique_ptr<Resolver> resolver_;
  std::vector<Connection> connections_;
  std::vector<Connection*> free_;
  std::size_t sent_ = 0;
  std::int64_t begin_ns_ = 0;
  std::int64_t last_ns_ = 0;
  std::vector<Receipt> receipts_;
  const int timer_fd_;
  FdWatch watch_;
};

}  // namespace meridian::bench

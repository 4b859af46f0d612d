#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/net/address.h"
#include "lib/net/event_loop.h"
#include "lib/net/lifeline.h"
#include "lib/net/service_records.h"

struct ares_channeldata;

namespace meridian {

// Types of records that are asked for.
enum class DnsType : std::uint8_t { kA, kAaaa, kSrv };

struct DnsAnswer {
  enum class Kind : std::uint8_t {
    kFound,
    kNone,    // the name does not exist, or has no record of this type: an answer, and authoritative
    kFailed,  // no answer, or one that does not concern the name
  };
  Kind kind = Kind::kFailed;
  std::vector<SocketAddress> addresses;  // port 0
  std::vector<ServiceRecord> services;   // of kSrv
  std::int64_t ttl_ms = 0;
  std::string error_text;    // for kNone and kFailed
  bool was_refused = false;  // kFailed: not by silence
};

// Sends queries to a fixed list of name servers by c-ares, whose sockets and timer live on the event loop.
// The servers are asked in their order, the next one when the one before is silent or refuses. Queries go by
// UDP with EDNS, and again by TCP when the answer is truncated. On its loop's thread. Destroying the channel
// cancels its queries.
class DnsChannel {
 public:
  struct Options {
    std::vector<SocketAddress> servers;
    std::int64_t timeout_ms = 3000;  // for all servers together
    bool tcp_only = false;
  };
  // Addresses that are taken from one answer; further ones are left out.
  static constexpr std::size_t kMaxAddresses = 256;
  // Queries that run at the same time; further ones wait for their turn.
  static constexpr std::size_t kMaxConcurrentQueries = 256;

  DnsChannel(EventLoop& loop, const Options& options);
  ~DnsChannel();
  DnsChannel(const DnsChannel&) = delete;
  DnsChannel& operator=(const DnsChannel&) = delete;

  using Done = std::function<void(DnsAnswer)>;
  // Calls back once, never inside ask(); the call may destroy the channel.
  void query(const std::string& name, DnsType type, Done done);
  bool idle() const { return questions_.empty() && answered_.empty(); }
  // Whether another server had to answer because the first one was silent.
  bool first_server_timed_out() const { return first_server_timed_out_; }

 private:
  struct Question;
  class Socket;
  static void on_answer(void* question, int status, int timeouts, unsigned char* packet, int size);
  static void on_socket(void* channel, int fd, int readable, int writable);

  void send_queued_queries();
  void send(Question& question);
  void process_sockets(int readable_fd, int writable_fd);
  void set_timer();
  void run_callbacks();
  DnsAnswer parse_answer(const Question& question, int status, const unsigned char* packet, int size) const;

  EventLoop& loop_;
  const std::int64_t timeout_ms_;
  std::string server_names_;
  ares_channeldata* channel_ = nullptr;
  std::unordered_map<int, std::unique_ptr<Socket>> sockets_;
  std::unordered_map<const Question*, std::unique_ptr<Question>> questions_;
  std::deque<Question*> waiting_;
  std::size_t running_ = 0;
  std::deque<std::pair<Done, DnsAnswer>> answered_;
  bool has_several_servers_;
  bool first_server_timed_out_ = false;
  Timer timer_;
  DeferredCall deferred_callbacks_;
  DestructionGuard lifeline_;
};

}  // namespace meridian

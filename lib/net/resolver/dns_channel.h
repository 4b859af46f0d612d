#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/net/address.h"
#include "lib/net/loop/destruction_guard.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/resolver/service_records.h"

struct ares_channeldata;

namespace meridian {

// The DNS record types that can be queried.
enum class DnsType : std::uint8_t { kA, kAaaa, kSrv, kCname, kNs, kTxt };

struct DnsAnswer {
  enum class Kind : std::uint8_t {
    kFound,
    kNone,    // authoritative negative answer: the name does not exist, or has no record of this type
    kFailed,  // no response, or a server error that is unrelated to the name
  };
  Kind kind = Kind::kFailed;
  std::vector<SocketAddress> addresses;  // resolved addresses, all with port 0
  std::vector<ServiceRecord> services;   // results of an SRV query
  std::vector<std::string> texts;        // the names of a CNAME or NS query, or the strings of a TXT query
  std::int64_t ttl_ms = 0;
  std::string error_text;    // error description, set for kNone and kFailed
  bool was_refused = false;  // true if a kFailed query got an error response rather than a timeout
};

// Sends DNS queries to a fixed list of name servers using c-ares, whose sockets and timer run on the event
// loop. Servers are tried in order, moving on after a timeout or a refusal. Queries use UDP with EDNS, and
// are retried over TCP if the answer is truncated. Use only on the loop's thread. Destroying the channel
// cancels its queries.
class DnsChannel {
 public:
  struct Options {
    std::vector<SocketAddress> servers;
    std::int64_t timeout_ms = 3000;  // total timeout across all servers
    bool tcp_only = false;
  };
  // Maximum number of addresses read from one answer; the rest are ignored.
  static constexpr std::size_t kMaxAddresses = 256;
  // Maximum number of concurrent queries; further queries are queued. Domains share it by fair_limit(), so
  // that the silent servers of one domain delay no other.
  static constexpr std::size_t kMaxConcurrentQueries = 256;

  DnsChannel(EventLoop& loop, const Options& options);
  ~DnsChannel();
  DnsChannel(const DnsChannel&) = delete;
  DnsChannel& operator=(const DnsChannel&) = delete;

  using Done = std::function<void(DnsAnswer)>;
  // Starts a query. `done` is called once, never from inside query(), and may destroy the channel.
  void query(const std::string& name, DnsType type, Done done);
  bool is_idle() const { return pending_queries_.empty() && answered_.empty(); }
  // Returns true if the first server timed out and a later server answered.
  bool has_first_server_timed_out() const { return has_first_server_timed_out_; }

 private:
  struct PendingQuery;
  class Socket;
  static void on_answer(void* question, int status, int timeouts, unsigned char* packet, int size);
  static void on_socket_state_change(void* channel, int fd, int readable, int writable);

  void send_queued_queries();
  void erase_query(const PendingQuery& question);
  void send(PendingQuery& question);
  void process_sockets(int readable_fd, int writable_fd);
  void rearm_timeout_timer();
  void run_callbacks();
  DnsAnswer parse_answer(const PendingQuery& question, int status, const unsigned char* packet,
                         int size) const;

  EventLoop& loop_;
  const std::int64_t timeout_ms_;
  std::string server_names_;
  ares_channeldata* channel_ = nullptr;
  std::unordered_map<int, std::unique_ptr<Socket>> sockets_;
  std::unordered_map<const PendingQuery*, std::unique_ptr<PendingQuery>> pending_queries_;
  std::deque<PendingQuery*> waiting_;
  std::unordered_map<std::string, std::size_t> pending_by_domain_;
  std::size_t running_ = 0;
  std::deque<std::pair<Done, DnsAnswer>> answered_;
  bool has_several_servers_;
  bool has_first_server_timed_out_ = false;
  Timer timer_;
  DeferredCall deferred_callbacks_;
  DestructionGuard destruction_guard_;
};

}  // namespace meridian

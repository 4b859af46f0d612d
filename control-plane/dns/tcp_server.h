#pragma once

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "control-plane/dns/responder.h"
#include "lib/net/event_loop.h"
#include "lib/net/listener.h"

namespace meridian::name_server {

// Answers by TCP, on one loop. A client may send many queries without waiting; answers keep their order. When
// there are too many connections, the one that has been idle the longest is closed.
class TcpServer {
 public:
  struct Limits {
    std::size_t connections = 0;
    std::int64_t idle_ms = 0;  // until a whole query has come, and until its answer has gone
  };
  TcpServer(EventLoop& loop, const std::vector<ListenSocket>& sockets, DnsResponder responder,
            stats::ThreadCounters& counters, const Limits& limits);
  ~TcpServer();
  TcpServer(const TcpServer&) = delete;
  TcpServer& operator=(const TcpServer&) = delete;

 private:
  class Connection;
  using Connections = std::list<std::unique_ptr<Connection>>;
  void add_connection(std::unique_ptr<Stream> stream);
  void close(Connections::iterator connection);
  // The size of the answer; 0: the query gets none.
  std::size_t answer_query(std::string_view query, const dns::IpBytes& client);

  EventLoop& loop_;
  DnsResponder responder_;
  stats::ThreadCounters& counters_;
  const Limits limits_;
  std::unique_ptr<char[]> answer_;  // the last one
  Connections connections_;         // the quietest first
  std::vector<std::unique_ptr<Listener>> listeners_;
};

}  // namespace meridian::name_server

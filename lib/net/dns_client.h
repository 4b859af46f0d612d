#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lib/net/dns_channel.h"
#include "lib/net/event_loop.h"
#include "lib/net/file_watch.h"
#include "lib/net/resolv_conf.h"

namespace meridian {

// Asks the name servers of resolv.conf, or the one that is configured, for one record type at a time. A
// changed resolv.conf holds for the questions after the change. If the first server was silent, it comes last
// for kAvoidMs, because each name of a search list would wait for it. Nothing is cached here. On its loop's
// thread. Destroying the client cancels its queries.
class DnsClient {
 public:
  struct Options {
    std::string nameserver;  // "ip:port": this one alone, without a search list
    std::string resolv_conf;
    std::int64_t timeout_ms = 3000;
  };
  static constexpr std::int64_t kAvoidMs = 30'000;
  DnsClient(EventLoop& loop, Options options);

  // See ResolvConf::full_names().
  std::vector<std::string> expand_search_list(const std::string& name);
  // See DnsChannel::ask(). `name` is a full one.
  void query(const std::string& name, DnsType type, DnsChannel::Done done);

 private:
  void refresh_channel();
  void read_configuration();

  EventLoop& loop_;
  const Options options_;
  FileWatch watch_;
  ResolvConf conf_;
  std::vector<SocketAddress> servers_;                 // in the order that holds now
  std::int64_t avoids_until_ms_ = 0;                   // 0: that of the configuration
  std::unique_ptr<DnsChannel> channel_;                // nullptr: nothing was asked yet
  std::vector<std::unique_ptr<DnsChannel>> outdated_;  // until their last question is answered
};

}  // namespace meridian

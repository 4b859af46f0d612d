#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/dns_answer_history.h"
#include "lib/net/dns_channel.h"

namespace meridian::drill {

// Polls DNS servers round-robin and records their answers for one name and address family. Ignores a failing
// server while another still answers. Used only on its event loop's thread.
class DnsAnswerPoller {
 public:
  // Poll interval. It is not a divisor of one second, so that the rotation of DNS servers does not
  // synchronize with the clients' requests.
  static constexpr std::int64_t kPollIntervalMs = 130;

  using Channels = std::vector<std::unique_ptr<DnsChannel>>;
  // `began_ns` is the history's time zero on the monotonic clock. The channels must outlive the poller, and
  // must not call back after its destruction. `anycast` addresses are added to every answer of their family.
  DnsAnswerPoller(EventLoop& loop, const Channels& channels, std::string name, DnsType type,
                  std::int64_t began_ns, std::int64_t warm_us, std::vector<SocketAddress> anycast = {});

  const DnsAnswerHistory& history() const { return history_; }

 private:
  void poll();
  void send_query(DnsChannel& channel, DnsType type);
  void record_answer(DnsAnswer answer);

  EventLoop& loop_;
  const Channels& channels_;
  const std::string name_;
  const DnsType type_;
  const std::int64_t began_ns_;
  const std::vector<SocketAddress> anycast_;
  DnsAnswerHistory history_;
  std::size_t polls_ = 0;
  std::size_t failures_ = 0;  // failed lookups since the last answer
  std::optional<std::int64_t> answered_us_;
  bool has_family_ = false;  // true once an answer has contained addresses of `type_`
  Timer timer_;
};

}  // namespace meridian::drill

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/answer_history.h"
#include "lib/net/dns_channel.h"

namespace meridian::drill {

// Records the answers for one name and address family by asking DNS servers in turn. A server that fails
// costs nothing while another one answers. On its loop's thread.
class DnsAnswerPoller {
 public:
  // No divisor of a second, so that the turns of the servers are not in step with those of the requests.
  static constexpr std::int64_t kPollIntervalMs = 130;

  using Channels = std::vector<std::unique_ptr<DnsChannel>>;
  // `began_ns`: time 0 of the history, by the monotonic clock. The channels outlive the poller, and do not
  // call back after its end. `anycast`: addresses that are added to each answer of their family.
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
  std::size_t failures_ = 0;  // since the last answer
  std::optional<std::int64_t> answered_us_;
  bool has_family_ = false;  // an answer has had addresses of `type_`
  Timer timer_;
};

}  // namespace meridian::drill

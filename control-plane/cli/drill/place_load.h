#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "control-plane/cli/drill/answer_poller.h"
#include "control-plane/cli/drill/caller.h"
#include "control-plane/cli/drill/descriptor.h"
#include "control-plane/cli/drill/network_thread.h"

namespace meridian::drill {

// All clients of one place. They call one after the other, evenly over the interval, from the moment that the
// load names as its beginning. A call that comes late, because this thread was held up, still counts from the
// moment for which it was planned. On its loop's thread.
class TrafficGenerator final : public NetnsThread::HostedObject, private FdHandler {
 public:
  struct Handlers {
    std::function<void(std::vector<RequestSample>)> on_samples;  // a few times a second
    std::function<void()> on_end;  // after finish(), when all have their answers
  };
  // `clients`: all of the drill; those of other places are left out. Arguments passed by reference outlive
  // the object.
  TrafficGenerator(EventLoop& loop, const TrafficSettings& load, const std::vector<Client>& clients,
                   std::size_t place, Handlers handlers);

  // Makes no further calls.
  void finish();

 private:
  static constexpr std::int64_t kFlushIntervalMs = 200;

  void on_fd_ready(bool readable, bool writable) override;
  void flush_samples();
  const DnsAnswerHistory& dns_history_for(EventLoop& loop, const ClientResolver* resolver, bool is_ipv6,
                                          std::size_t site);

  const TrafficSettings& load_;
  const Handlers handlers_;
  // By resolver; nullptr stands for the world's name servers.
  std::map<const ClientResolver*, DnsAnswerPoller::Channels> channels_;
  std::map<std::tuple<const ClientResolver*, bool, std::string>, DnsAnswerPoller>
      pollers_;  // see history_of()
  std::vector<std::unique_ptr<ClientGroup>> callers_;
  std::vector<RequestSample> samples_;
  Timer flush_timer_;
  std::int64_t first_us_ = 0;  // when the first call is planned
  std::uint64_t calls_ = 0;
  bool is_ending_ = false;
  const Descriptor timer_fd_;
  FdWatch watch_;
};

}  // namespace meridian::drill

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "control-plane/drill/environment/owned_descriptor.h"
#include "control-plane/drill/traffic/dns_answer_poller.h"
#include "control-plane/drill/traffic/netns_thread.h"
#include "control-plane/drill/traffic/pinned_clients.h"
#include "control-plane/drill/traffic/simulated_client_group.h"
#include "control-plane/drill/traffic/stall_detector.h"

namespace meridian::drill {

// Generates the traffic of all clients at one location. Requests are spread evenly over the interval,
// starting at TrafficSettings::began_ns. A request that starts late because the thread was delayed is still
// timed from its scheduled start. Used only on its event loop's thread.
class TrafficGenerator final : public NetnsThread::HostedObject, private FdHandler {
 public:
  struct Handlers {
    // Receives new samples a few times per second.
    std::function<void(std::vector<RequestSample>)> on_samples;
    std::function<void()> on_end;  // called after stop_sending(), once all requests have completed
  };
  // `clients` lists all clients of the drill; only those at `place` are used. Arguments passed by reference
  // must outlive this object.
  TrafficGenerator(EventLoop& loop, const TrafficSettings& load, const std::vector<SimulatedClient>& clients,
                   std::size_t place, Handlers handlers);

  // Stops sending new requests.
  void stop_sending();

 private:
  static constexpr std::int64_t kFlushIntervalMs = 200;

  void on_fd_ready(bool readable, bool writable) override;
  void flush_samples();
  void record_sample(std::size_t group, const DnsAnswerHistory& history, const RequestSample& sample);
  const DnsAnswerHistory& dns_history_for(EventLoop& loop, const ClientDnsResolver* resolver, bool is_ipv6,
                                          std::size_t site);

  EventLoop& loop_;
  const std::vector<SimulatedClient>& clients_;
  const TrafficSettings& load_;
  const Handlers handlers_;
  // DNS channels for each resolver. The nullptr key holds the channels that bypass resolvers and query the
  // lab's name servers directly.
  std::map<const ClientDnsResolver*, DnsAnswerPoller::Channels> channels_;
  std::map<std::tuple<const ClientDnsResolver*, bool, std::string>, DnsAnswerPoller>
      pollers_;  // DNS pollers, keyed by resolver, IPv6 flag and host name
  std::vector<std::unique_ptr<SimulatedClientGroup>> client_groups_;
  std::map<std::size_t, PinnedClients> pinned_;  // keyed by the index of the group whose requests they repeat
  std::vector<RequestSample> samples_;
  StallDetector stalls_;
  Timer flush_timer_;
  std::int64_t first_us_ = 0;  // scheduled time of the first request
  std::uint64_t calls_ = 0;
  bool is_ending_ = false;
  const OwnedDescriptor timer_fd_;
  FdWatch watch_;
};

}  // namespace meridian::drill

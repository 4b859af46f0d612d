#include "control-plane/drill/traffic/traffic_generator.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "lib/base/bounded_file.h"
#include "lib/base/check.h"
#include "lib/net/resolver/resolv_conf.h"

namespace meridian::drill {
namespace {

constexpr std::int64_t kSecondNs = 1'000'000'000;

timespec to_timespec(std::int64_t ns) { return {ns / kSecondNs, ns % kSecondNs}; }

std::vector<SocketAddress> resolver_addresses(const ClientDnsResolver& resolver) {
  if (!resolver.address.empty()) return {SocketAddress::parse(resolver.address).value()};
  constexpr std::size_t kMaxBytes = std::size_t{1024} * 1024;
  const Result<std::string> text = read_bounded_file("/etc/resolv.conf", kMaxBytes);
  return ResolvConf::parse(text ? *text : std::string()).servers;
}

}  // namespace

TrafficGenerator::TrafficGenerator(EventLoop& loop, const TrafficSettings& load,
                                   const std::vector<SimulatedClient>& clients, std::size_t place,
                                   Handlers handlers)
    : loop_(loop),
      clients_(clients),
      load_(load),
      handlers_(std::move(handlers)),
      stalls_(kFlushIntervalMs * 1000, load.timeout_ms * 1000),
      flush_timer_(loop, [this] { flush_samples(); }),
      timer_fd_(::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)),
      watch_(loop, timer_fd_.get(), *this) {
  CHECK(timer_fd_.get() >= 0);
  const ClientLocation& home = load.topology->places[place];
  std::map<std::tuple<const ClientDnsResolver*, bool, ClientKind>, SimulatedClientGroup*> groups;
  for (std::size_t number = 0; number < clients.size(); ++number) {
    const SimulatedClient& client = clients[number];
    if (client.place != place) continue;
    const auto named =
        std::find_if(home.resolvers.begin(), home.resolvers.end(),
                     [&](const ClientDnsResolver& each) { return each.kind == client.resolver; });
    const ClientDnsResolver* const resolver = load.topology->name_servers.empty() ? &*named : nullptr;
    SimulatedClientGroup*& caller = groups[{resolver, client.is_ipv6, client.kind}];
    if (caller == nullptr) {
      std::vector<const DnsAnswerHistory*> histories(load.servers.size());
      for (std::size_t site = 0; site < histories.size(); ++site)
        histories[site] = &dns_history_for(loop, resolver, client.is_ipv6, site);
      const auto record = [this, group = client_groups_.size(), history = histories.front()](
                              const RequestSample& sample) { record_sample(group, *history, sample); };
      client_groups_.push_back(
          std::make_unique<SimulatedClientGroup>(loop, load, std::move(histories), record));
      caller = client_groups_.back().get();
    }
    caller->add_client(static_cast<std::uint32_t>(number), client);
  }
  // Stagger the locations' start times, so that their requests interleave.
  const auto places = static_cast<std::int64_t>(load.topology->places.size());
  const std::int64_t step_us = load.interval_us / static_cast<std::int64_t>(client_groups_.size());
  first_us_ = step_us * static_cast<std::int64_t>(place) / places;
  itimerspec times{};
  times.it_value = to_timespec(load.began_ns + first_us_ * 1000);
  times.it_interval = to_timespec(std::max<std::int64_t>(step_us, 1) * 1000);
  CHECK(::timerfd_settime(timer_fd_.get(), TFD_TIMER_ABSTIME, &times, nullptr) == 0);
  watch_.set_interest(true, false);
  flush_timer_.arm(kFlushIntervalMs);
}

const DnsAnswerHistory& TrafficGenerator::dns_history_for(EventLoop& loop, const ClientDnsResolver* resolver,
                                                          bool is_ipv6, std::size_t site) {
  DnsAnswerPoller::Channels& channels = channels_[resolver];
  const auto open = [&](std::vector<SocketAddress> servers) {
    channels.push_back(std::make_unique<DnsChannel>(
        loop, DnsChannel::Options{std::move(servers), load_.timeout_ms * 3 / 4}));
  };
  if (channels.empty() && resolver != nullptr) open(resolver_addresses(*resolver));
  if (channels.empty()) {
    for (const SocketAddress& server : load_.topology->name_servers) open({server});
  }
  const DnsType type = is_ipv6 ? DnsType::kAaaa : DnsType::kA;
  const std::string& name = load_.servers[site].host;
  return pollers_
      .try_emplace({resolver, is_ipv6, name}, loop, channels, name, type, load_.began_ns, load_.warm_us,
                   load_.anycast)
      .first->second.history();
}

void TrafficGenerator::on_fd_ready(bool, bool) {
  std::uint64_t due = 0;
  if (::read(timer_fd_.get(), &due, sizeof due) != sizeof due || is_ending_) return;
  // Send nothing until every DNS lookup has succeeded or failed once.
  if (std::any_of(pollers_.begin(), pollers_.end(),
                  [](const auto& poller) { return poller.second.history().empty(); })) {
    calls_ += due;
    return;
  }
  const auto callers = static_cast<std::int64_t>(client_groups_.size());
  for (; due > 0; --due) {
    const auto call = static_cast<std::int64_t>(calls_++);
    const std::int64_t planned_us = first_us_ + call * (load_.interval_us / callers);
    const auto group = static_cast<std::size_t>(call % callers);
    const auto number = static_cast<std::uint64_t>(call / callers);
    client_groups_[group]->send_request(number, planned_us);
    if (const auto pinned = pinned_.find(group);
        pinned != pinned_.end() && planned_us < load_.pinned_until_us)
      pinned->second.send_request(number, planned_us);
  }
}

void TrafficGenerator::stop_sending() { is_ending_ = true; }

void TrafficGenerator::record_sample(std::size_t group, const DnsAnswerHistory& history,
                                     const RequestSample& sample) {
  samples_.push_back(sample);
  const SimulatedClient& client = clients_[sample.client];
  if (sample.succeeded() || sample.ended_us() < load_.pinned_from_us ||
      client.kind != ClientKind::kNewConnection || !client.honours_ttl())
    return;
  pinned_.try_emplace(group, loop_, load_, sample.client, client, history.family(),
                      [this](const RequestSample& pinned) { samples_.push_back(pinned); });
}

void TrafficGenerator::flush_samples() {
  stalls_.mark_stalled_samples((loop_.clock().mono_ns() - load_.began_ns) / 1000, samples_);
  const bool is_finished = is_ending_ && std::all_of(client_groups_.begin(), client_groups_.end(),
                                                     [](const auto& caller) { return caller->is_idle(); });
  if (!samples_.empty()) handlers_.on_samples(std::exchange(samples_, {}));
  if (is_finished) return handlers_.on_end();
  flush_timer_.arm(kFlushIntervalMs);
}

}  // namespace meridian::drill

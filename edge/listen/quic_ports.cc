#include "edge/listen/quic_ports.h"

#include <string>

#include "lib/base/bounded_file.h"

namespace meridian::edge {

Result<QuicPorts::Group> QuicPorts::open(const SocketAddress& address, InheritedSockets& inherited) {
  bool shares_port = inherited.has_quic_port(address.port());
  for (const Group& group : open_groups()) {
    if (group->address() == address) return group;
    shares_port = shares_port || group->address().port() == address.port();
  }
  // SO_REUSEPORT would silently join the sockets of another program.
  if (auto free = shares_port ? Result<void>() : QuicSocketGroup::check_port_unused(address); !free)
    return Failure(free.error());
  const std::shared_ptr<QuicSocketGroup> group = inherited.take_quic_group(address);
  if (auto claimed = group->claim_bank(workers_); !claimed) return Failure(claimed.error());
  std::erase_if(groups_, [](const auto& each) { return each.expired(); });
  groups_.push_back(group);
  return Group(group);
}

std::vector<QuicPorts::Group> QuicPorts::open_groups() const {
  std::vector<Group> open;
  for (const auto& each : groups_) {
    if (Group group = each.lock()) open.push_back(std::move(group));
  }
  return open;
}

Result<void> QuicPorts::reclaim_new_connections() const {
  for (const Group& group : open_groups()) {
    if (auto steered = group->steer_to_own_bank(); !steered) return steered;
  }
  return {};
}

void QuicPorts::report_metrics(stats::MetricSink& to) const {
  std::uint64_t drops = 0;
  for (const Group& group : open_groups()) drops += group->dropped_datagrams();
  to.report_value(stats::SourcedMetric::kQuicSocketDrops, static_cast<double>(drops));
}

Aes256Gcm::Key derive_quic_secret(const SocketAddress& address, const config::ListenTlsConfig& tls,
                                  std::string_view ticket_secret) {
  const auto read = [](const std::string& path) {
    const Result<std::string> text = read_file_prefix(path, 16384, false);
    return text ? *text : std::string();
  };
  // The kernel draws this ID at random. The host name tells the containers of one machine apart.
  const std::string boot_id = read("/proc/sys/kernel/random/boot_id");
  Aes256Gcm::Key key{};
  if (boot_id.empty()) fill_random(key.data(), key.size());
  for (const std::string& part : {boot_id, read("/proc/sys/kernel/hostname"), address.to_string(),
                                  std::string(ticket_secret), read(tls.key)})
    key = derive_key(key, part);
  return key;
}

}  // namespace meridian::edge

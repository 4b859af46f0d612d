#include "deploy/lab/network.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "lib/base/check.h"

namespace meridian::lab {
namespace {

constexpr unsigned kMaxHosts = 254;
constexpr const char* kOwnNamespace = "/proc/thread-self/ns/net";

Failure failed(const std::string& what) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, what + ": " + std::strerror(errno));
}

// Opens a TUN device whose packets this process reads and writes.
int open_tun() {
  const int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return -1;
  ifreq request{};
  std::strncpy(request.ifr_name, "wan", IFNAMSIZ - 1);
  request.ifr_flags = IFF_TUN | IFF_NO_PI;
  if (ioctl(fd, TUNSETIFF, &request) == 0) return fd;
  close(fd);
  return -1;
}

// Starts `ip -batch` in the network with these commands, one per line. It runs in the background until
// end_setup().
FILE* begin_setup(const LabNetwork& network, const std::string& commands) {
  const LabNetwork::NamespaceGuard guard(network);
  FILE* const ip = guard.is_entered() ? popen("ip -batch -", "we") : nullptr;
  if (ip != nullptr) std::fwrite(commands.data(), 1, commands.size(), ip);
  return ip;
}

bool end_setup(FILE* ip) { return ip != nullptr && pclose(ip) == 0; }

// Returns the "ip" commands that set up IPv4. One route makes the whole /24 local. The other lab networks are
// on-link, so that BIRD can peer with their routers.
std::string v4_commands(std::size_t network_index) {
  const std::string own = lab_ipv4_address(network_index, 1);
  return "link set lo up\n"
         "link set wan up mtu 1500 txqueuelen 10000\n"
         "address replace " +
         own +
         "/16 dev wan\n"
         "route replace local " +
         lab_ipv4_prefix(network_index) +
         " dev lo\n"
         "route replace default dev wan src " +
         own + "\n";
}

// Give the device no link-local address: BIRD would use it as the next hop, which the lab cannot map to a
// network.
constexpr const char* kNoLinkAddress = "link set wan addrgenmode none\n";

// Assigns every host address explicitly, because IPv6 sockets can only bind addresses configured on a device.
std::string v6_commands(std::size_t network_index) {
  std::string commands = "address replace " + lab_ipv6_address(network_index, 1) + "/32 dev wan nodad\n";
  for (unsigned host = 2; host <= kMaxHosts; ++host)
    commands += "address replace " + lab_ipv6_address(network_index, host) + "/128 dev lo nodad\n";
  return commands + "route replace default dev wan src " + lab_ipv6_address(network_index, 1) + "\n";
}

}  // namespace

std::string lab_ipv4_address(std::size_t network_index, unsigned host) {
  return "198.18." + std::to_string(network_index + 1) + "." + std::to_string(host);
}

std::string lab_ipv6_address(std::size_t network_index, unsigned host) {
  return "2001:db8:" + std::to_string(network_index + 1) + "::" + std::to_string(host);
}

std::string lab_ipv4_prefix(std::size_t network_index) {
  return "198.18." + std::to_string(network_index + 1) + ".0/24";
}

std::string lab_ipv6_prefix(std::size_t network_index) {
  return "2001:db8:" + std::to_string(network_index + 1) + "::/48";
}

LabNetwork::NamespaceGuard::NamespaceGuard(const LabNetwork& network)
    : original_namespace_fd_(open(kOwnNamespace, O_RDONLY | O_CLOEXEC)),
      is_entered_(original_namespace_fd_ >= 0 && setns(network.namespace_fd_, CLONE_NEWNET) == 0) {}

LabNetwork::NamespaceGuard::~NamespaceGuard() {
  // Abort rather than continue in the wrong network namespace.
  CHECK(!is_entered_ || setns(original_namespace_fd_, CLONE_NEWNET) == 0);
  if (original_namespace_fd_ >= 0) close(original_namespace_fd_);
}

Result<LabNetwork> LabNetwork::create(std::string name, std::size_t network_index) {
  LabNetwork network(std::move(name), network_index);
  const int original_namespace_fd = open(kOwnNamespace, O_RDONLY | O_CLOEXEC);
  const bool is_made = original_namespace_fd >= 0 && unshare(CLONE_NEWNET) == 0;
  if (is_made) {
    network.namespace_fd_ = open(kOwnNamespace, O_RDONLY | O_CLOEXEC);
    setns(original_namespace_fd, CLONE_NEWNET);
  }
  if (original_namespace_fd >= 0) close(original_namespace_fd);
  if (network.namespace_fd_ < 0) return failed("cannot create a network namespace");
  const NamespaceGuard guard(network);
  if (!guard.is_entered()) return failed("cannot enter a network namespace");
  network.tun_fd_ = open_tun();
  if (network.tun_fd_ < 0) return failed("/dev/net/tun");
  return network;
}

Result<std::vector<LabNetwork>> LabNetwork::create_all(const std::vector<std::string>& names) {
  const bool knows_v6 = access("/proc/net/if_inet6", F_OK) == 0;
  std::vector<LabNetwork> networks;
  std::vector<FILE*> setups;
  for (const std::string& name : names) {
    const std::size_t network_index = networks.size();
    Result<LabNetwork> network = create(name, network_index);
    if (!network) return Failure(network.error());
    networks.push_back(*std::move(network));
    setups.push_back(begin_setup(
        networks.back(), knows_v6 ? kNoLinkAddress + v4_commands(network_index) + v6_commands(network_index)
                                  : v4_commands(network_index)));
  }
  for (LabNetwork& network : networks) {
    network.has_ipv6_ = end_setup(setups[network.index_]) && knows_v6;
    // IPv6 may be disabled although the kernel supports it, so retry with IPv4 only.
    if (network.has_ipv6_ || end_setup(begin_setup(network, v4_commands(network.index_)))) continue;
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "`ip` (package iproute2) could not set up " + network.name_);
  }
  return networks;
}

LabNetwork::LabNetwork(LabNetwork&& other) noexcept
    : name_(std::move(other.name_)),
      index_(other.index_),
      namespace_fd_(std::exchange(other.namespace_fd_, -1)),
      tun_fd_(std::exchange(other.tun_fd_, -1)),
      has_ipv6_(other.has_ipv6_) {}

LabNetwork::~LabNetwork() {
  if (tun_fd_ >= 0) close(tun_fd_);
  if (namespace_fd_ >= 0) close(namespace_fd_);
}

std::string LabNetwork::namespace_path() const {
  return "/proc/" + std::to_string(getpid()) + "/fd/" + std::to_string(namespace_fd_);
}

}  // namespace meridian::lab

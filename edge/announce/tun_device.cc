#include "edge/announce/tun_device.h"

#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "lib/net/system_error.h"

namespace meridian::edge {
namespace {

constexpr char kTun[] = "/dev/net/tun";

Failure cannot_make(const std::string& name, int error) {
  const std::string what = "cannot make the network device " + name + ": ";
  const auto make_error = [&](const std::string& why) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator, what + why);
  };
  if (error == EPERM)
    return make_error(
        "the edge needs the capability CAP_NET_ADMIN; give it by AmbientCapabilities=CAP_NET_ADMIN (systemd) "
        "or "
        "--cap-add NET_ADMIN (containers)");
  if (error == EBUSY)
    return make_error(
        "the device exists already, and another edge of this machine may use it; set `announce.device` to "
        "another name");
  return make_error(std::strerror(error));
}

Failure cannot_open(const std::string& name, int error) {
  const bool is_missing = error == ENOENT || error == ENXIO || error == ENODEV;
  const std::string hint = is_missing
                               ? "; load the module tun (modprobe tun), or pass --device /dev/net/tun to "
                                 "the container"
                               : "; the edge must be allowed to read and write it";
  return fail(ErrorCode::kIo, ErrorSource::kOperator,
              "cannot make the network device " + name + ": " + kTun + ": " + std::strerror(error) + hint);
}

ifreq request_for(const std::string& name) {
  ifreq request{};
  std::strncpy(request.ifr_name, name.c_str(), IFNAMSIZ - 1);
  return request;
}

// Socket for reading and setting a network device's IFF_UP flag.
class FlagSocket {
 public:
  explicit FlagSocket(const std::string& device)
      : fd_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)), device_(device) {}
  ~FlagSocket() {
    if (fd_ >= 0) ::close(fd_);
  }
  FlagSocket(const FlagSocket&) = delete;
  FlagSocket& operator=(const FlagSocket&) = delete;

  bool is_up() const {
    ifreq request = request_for(device_);
    return ::ioctl(fd_, SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_UP) != 0;
  }
  bool bring_up() const {
    ifreq request = request_for(device_);
    if (::ioctl(fd_, SIOCGIFFLAGS, &request) != 0) return false;
    request.ifr_flags = static_cast<short>(request.ifr_flags | IFF_UP);
    return ::ioctl(fd_, SIOCSIFFLAGS, &request) == 0;
  }

 private:
  const int fd_;
  const std::string& device_;
};

}  // namespace

Result<TunDevice> TunDevice::open(const std::string& name, Sharing sharing) {
  const int fd = ::open(kTun, O_RDWR | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return cannot_open(name, errno);
  TunDevice device(fd, name);
  ifreq request = request_for(name);
  // Use a multi-queue device, so that both processes of an upgrade can attach. The flags are unsigned because
  // IFF_TUN_EXCL overflows a short.
  const unsigned flags =
      IFF_TUN | IFF_NO_PI | IFF_MULTI_QUEUE | (sharing == Sharing::kAlone ? IFF_TUN_EXCL : 0);
  request.ifr_flags = static_cast<short>(flags);
  if (::ioctl(fd, TUNSETIFF, &request) != 0) return cannot_make(name, errno);
  // Set an owner; otherwise any user could attach a queue and keep the addresses announced after the edge
  // dies.
  if (::ioctl(fd, TUNSETOWNER, static_cast<unsigned long>(::geteuid())) != 0) return cannot_make(name, errno);
  device.index_ = ::if_nametoindex(name.c_str());
  if (auto up = device.bring_up(); !up) return Failure(up.error());
  return device;
}

TunDevice::TunDevice(TunDevice&& other) noexcept
    : fd_(std::exchange(other.fd_, -1)),
      name_(std::move(other.name_)),
      index_(other.index_),
      lifetime_s_(other.lifetime_s_) {}

TunDevice& TunDevice::operator=(TunDevice&& other) noexcept {
  std::swap(fd_, other.fd_);
  std::swap(name_, other.name_);
  std::swap(index_, other.index_);
  std::swap(lifetime_s_, other.lifetime_s_);
  return *this;
}

TunDevice::~TunDevice() {
  if (fd_ >= 0) ::close(fd_);
}

Result<void> TunDevice::bring_up() {
  const FlagSocket flags(name_);
  if (flags.is_up() || flags.bring_up()) return {};
  return cannot_make(name_, errno);
}

Result<void> TunDevice::add_addresses(const std::vector<DeviceAddress>& wanted) {
  auto found = list_device_addresses(index_);
  if (!found) return Failure(found.error());
  for (const DeviceAddress& each : wanted) {
    if (std::find(found->begin(), found->end(), each) != found->end()) continue;
    // IPv6 rejects a duplicate address even with a different prefix length, so remove the old entry first.
    for (const DeviceAddress& old : *found) {
      if (!(old.address == each.address)) continue;
      if (auto removed = remove_device_address(index_, old); !removed) return removed;
    }
    if (auto added = add_device_address(index_, each, lifetime_s_); !added) return added;
  }
  return {};
}

Result<void> TunDevice::remove_other_addresses(const std::vector<DeviceAddress>& wanted) {
  auto found = list_device_addresses(index_);
  if (!found) return Failure(found.error());
  bool has_removed = false;
  for (const DeviceAddress& each : *found) {
    if (std::find(wanted.begin(), wanted.end(), each) != wanted.end()) continue;
    if (auto removed = remove_device_address(index_, each); !removed) return removed;
    has_removed = true;
  }
  // Add the addresses again, because removing a primary IPv4 address also removes the others in its subnet.
  return has_removed ? add_addresses(wanted) : Result<void>();
}

std::vector<DeviceAddress> TunDevice::addresses() const {
  if (!FlagSocket(name_).is_up()) return {};
  return list_device_addresses(index_).value_or(std::vector<DeviceAddress>());
}

}  // namespace meridian::edge

#pragma once

#include <string>
#include <vector>

#include "edge/announce/device_addresses.h"
#include "lib/base/result.h"

namespace meridian::edge {

// A network device (TUN) that exists to have addresses. No packet passes through it: packets for its
// addresses are delivered to this machine. The kernel removes it, and BIRD withdraws its routes, when the
// last process that has it open closes it or dies. Owns a descriptor.
class TunDevice {
 public:
  // During an upgrade two processes of an edge have the device open, so that there is no moment without it.
  enum class Sharing : std::uint8_t { kAlone, kWithPredecessor };
  // Needs CAP_NET_ADMIN and /dev/net/tun.
  [[nodiscard]] static Result<TunDevice> open(const std::string& name, Sharing sharing);
  TunDevice(TunDevice&& other) noexcept;
  TunDevice& operator=(TunDevice&& other) noexcept;
  ~TunDevice();

  unsigned index() const { return index_; }
  // Addresses that are added from now on expire after this time.
  void set_lifetime(unsigned seconds) { lifetime_s_ = seconds; }
  // Adds those that are missing.
  [[nodiscard]] Result<void> add_addresses(const std::vector<DeviceAddress>& wanted);
  // Removes all others.
  [[nodiscard]] Result<void> remove_other_addresses(const std::vector<DeviceAddress>& wanted);
  // The kernel's current list, which other programs may have changed. Empty if the device is gone or down.
  std::vector<DeviceAddress> addresses() const;

 private:
  TunDevice(int fd, std::string name) : fd_(fd), name_(std::move(name)) {}
  [[nodiscard]] Result<void> bring_up();

  int fd_;
  std::string name_;
  unsigned index_ = 0;
  unsigned lifetime_s_ = kPermanent;
};

}  // namespace meridian::edge

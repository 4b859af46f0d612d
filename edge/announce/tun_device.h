#pragma once

#include <string>
#include <vector>

#include "edge/announce/device_addresses.h"
#include "lib/base/result.h"

namespace meridian::edge {

// A TUN device that exists only to hold addresses; no packets pass through it. When the last process that has
// it open closes it or dies, the kernel removes it and BIRD withdraws its routes. Owns a file descriptor.
class TunDevice {
 public:
  // With kAlone, the device must not exist yet. With kWithPredecessor, the old process of an upgrade may have
  // it open; both then share it, so that it never disappears.
  enum class Sharing : std::uint8_t { kAlone, kWithPredecessor };
  // Creates or attaches to the device. Needs CAP_NET_ADMIN and /dev/net/tun.
  [[nodiscard]] static Result<TunDevice> open(const std::string& name, Sharing sharing);
  TunDevice(TunDevice&& other) noexcept;
  TunDevice& operator=(TunDevice&& other) noexcept;
  ~TunDevice();

  unsigned interface_index() const { return index_; }
  // Sets the lifetime of addresses that are added from now on.
  void set_lifetime(unsigned seconds) { lifetime_s_ = seconds; }
  // Adds the addresses in `wanted` that the device lacks.
  [[nodiscard]] Result<void> add_addresses(const std::vector<DeviceAddress>& wanted);
  // Removes all addresses that are not in `wanted`.
  [[nodiscard]] Result<void> remove_other_addresses(const std::vector<DeviceAddress>& wanted);
  // Returns the kernel's current address list, which other programs may have changed. Empty if the device is
  // missing or down.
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

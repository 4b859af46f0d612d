#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace meridian::lab {

// Addresses are made of two numbers: that of the network, which counts from 1, and that of the host, 1 to
// 254. Host 10 of network 3 has 198.18.3.10 and 2001:db8:3::10. Both ranges are for tests and documentation
// (RFC 2544, RFC 3849), so that nothing outside can be meant.
std::string v4_address(std::size_t network_index, unsigned host);
std::string v6_address(std::size_t network_index, unsigned host);
std::string v4_network(std::size_t network_index);  // 198.18.3.0/24
std::string v6_network(std::size_t network_index);  // 2001:db8:3::/48

// An unnamed network namespace: a region, or a place with clients. The namespace exists as long as the lab or
// a program in it runs, and leaves nothing behind. All of its addresses are local, so that any number of
// programs can listen there. Packets to other networks leave through a TUN device, which the lab reads.
class LabNetwork {
 public:
  // One for each name, with places that count from 0. Requires root.
  [[nodiscard]] static Result<std::vector<LabNetwork>> create_all(const std::vector<std::string>& names);
  LabNetwork(LabNetwork&& other) noexcept;
  LabNetwork& operator=(LabNetwork&&) = delete;
  ~LabNetwork();

  const std::string& name() const { return name_; }
  std::size_t index() const { return index_; }
  int tun_fd() const { return tun_fd_; }
  // Whether the network has IPv6 addresses: false where the kernel has no IPv6.
  bool has_v6() const { return has_v6_; }
  // The file for `nsenter --net=FILE COMMAND`, which runs a command in the network.
  std::string namespace_path() const;

  // While it exists, sockets and programs that this thread creates belong to the network.
  class NamespaceGuard {
   public:
    explicit NamespaceGuard(const LabNetwork& network);
    ~NamespaceGuard();
    NamespaceGuard(const NamespaceGuard&) = delete;
    NamespaceGuard& operator=(const NamespaceGuard&) = delete;
    bool is_entered() const { return is_entered_; }

   private:
    int original_namespace_fd_;
    bool is_entered_;
  };

 private:
  LabNetwork(std::string name, std::size_t network_index) : name_(std::move(name)), index_(network_index) {}
  // Without addresses.
  [[nodiscard]] static Result<LabNetwork> create(std::string name, std::size_t network_index);

  std::string name_;
  std::size_t index_;
  int namespace_fd_ = -1;
  int tun_fd_ = -1;
  bool has_v6_ = false;
};

}  // namespace meridian::lab

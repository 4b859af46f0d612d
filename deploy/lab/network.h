#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace meridian::lab {

// Lab addresses consist of a network number, starting at 1, and a host number from 1 to 254. Host 10 in
// network 3 is 198.18.3.10 and 2001:db8:3::10. Both ranges are reserved for tests and documentation (RFC
// 2544, RFC 3849), so they cannot refer to real hosts.
std::string lab_ipv4_address(std::size_t network_index, unsigned host);
std::string lab_ipv6_address(std::size_t network_index, unsigned host);
std::string lab_ipv4_prefix(std::size_t network_index);  // Returns a prefix such as "198.18.3.0/24".
std::string lab_ipv6_prefix(std::size_t network_index);  // Returns a prefix such as "2001:db8:3::/48".

// An anonymous network namespace for a region or a client location. It exists while the lab or a program in
// it runs, and leaves nothing behind. All its addresses are local, so any number of programs can listen
// there. Packets to other networks leave through a TUN device that the lab reads.
class LabNetwork {
 public:
  // Creates one network per name, indexed from 0. Requires root.
  [[nodiscard]] static Result<std::vector<LabNetwork>> create_all(const std::vector<std::string>& names);
  LabNetwork(LabNetwork&& other) noexcept;
  LabNetwork& operator=(LabNetwork&&) = delete;
  ~LabNetwork();

  const std::string& name() const { return name_; }
  std::size_t index() const { return index_; }
  int tun_fd() const { return tun_fd_; }
  // Returns true if the network has IPv6 addresses, which requires kernel support.
  bool has_ipv6() const { return has_ipv6_; }
  // Returns the namespace file path, for use with `nsenter --net=FILE COMMAND`.
  std::string namespace_path() const;

  // Switches the calling thread into the network namespace for this object's lifetime, so that new sockets
  // and processes belong to it.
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
  // Creates the namespace and its TUN device, without addresses.
  [[nodiscard]] static Result<LabNetwork> create(std::string name, std::size_t network_index);

  std::string name_;
  std::size_t index_;
  int namespace_fd_ = -1;
  int tun_fd_ = -1;
  bool has_ipv6_ = false;
};

}  // namespace meridian::lab

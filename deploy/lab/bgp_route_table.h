#pragma once

#include <string_view>
#include <vector>

#include "deploy/lab/network.h"
#include "lib/net/address.h"

struct nlmsghdr;

namespace meridian::lab {

// Tracks the routes that BIRD has installed in a network namespace, using rtnetlink(7). Owns the netlink
// socket. Not thread-safe.
class BgpRouteTable {
 public:
  explicit BgpRouteTable(const LabNetwork& network);
  ~BgpRouteTable();
  BgpRouteTable(const BgpRouteTable&) = delete;
  BgpRouteTable& operator=(const BgpRouteTable&) = delete;

  // Returns a descriptor that becomes readable when routes change; then call read_route_updates().
  int fd() const { return fd_; }
  void read_route_updates();
  // Returns the index of the network that these routes send the packet to, or `network_count` if no route
  // matches.
  std::size_t next_hop_network(std::string_view packet, std::size_t network_count) const;

 private:
  void request_route_dump();
  void apply_route_change(const nlmsghdr& change);

  struct Route {
    Cidr network;
    std::size_t place;
  };
  int fd_ = -1;
  std::vector<Route> routes_;
};

}  // namespace meridian::lab

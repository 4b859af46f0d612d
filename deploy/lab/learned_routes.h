#pragma once

#include <string_view>
#include <vector>

#include "deploy/lab/network.h"
#include "lib/net/address.h"

struct nlmsghdr;

namespace meridian::lab {

// The routes that BIRD has put into the kernel of a network, as the kernel tells them by rtnetlink(7). Owns a
// descriptor. One thread.
class LearnedRoutes {
 public:
  explicit LearnedRoutes(const LabNetwork& network);
  ~LearnedRoutes();
  LearnedRoutes(const LearnedRoutes&) = delete;
  LearnedRoutes& operator=(const LearnedRoutes&) = delete;

  // Readable when routes have changed; then call read_changes().
  int fd() const { return fd_; }
  void read_changes();
  // The place of the network that the packet goes to by these routes; `most` if none leads anywhere.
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

#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "deploy/lab/bgp_route_table.h"
#include "deploy/lab/brownout_injector.h"
#include "deploy/lab/emulated_link.h"
#include "deploy/lab/network.h"
#include "deploy/lab/packet_filter.h"
#include "lib/base/mutex.h"
#include "lib/base/thread.h"

namespace meridian::lab {

// Forwards packets between the lab's networks on its own thread, applying each link's delay, loss and
// bandwidth. Packets for addresses outside all networks follow the routes that BIRD learned in the sender's
// network. All functions except the constructor are thread-safe.
class PacketRouter {
 public:
  // The networks must outlive the router. The caller must already have blocked the signals that it handles
  // itself. Brownouts affect `client_port`.
  explicit PacketRouter(const std::vector<LabNetwork>& networks,
                        std::uint16_t client_port = BrownoutInjector::kHttpPort);
  ~PacketRouter();
  PacketRouter(const PacketRouter&) = delete;
  PacketRouter& operator=(const PacketRouter&) = delete;

  // Runs one of the console commands "link LINKS SHAPE", "cut LINKS", "heal LINKS" and "show". Returns the
  // link statistics for "show", otherwise "".
  [[nodiscard]] Result<std::string> run_command(std::string_view line) EXCLUDES(mutex_);
  void set_link_shape(const DirectedLinks& links, const LinkShape& shape) EXCLUDES(mutex_);
  void set_link_cut(const DirectedLinks& links, bool cut) EXCLUDES(mutex_);
  void set_brownout(std::size_t place, bool on) EXCLUDES(mutex_);
  // Replaces all network faults.
  void set_network_faults(std::vector<PacketFilter> faults) EXCLUDES(mutex_);

 private:
  void run();
  void read_packets(std::size_t from, std::int64_t now_ns) REQUIRES(mutex_);
  // Returns the index of the packet's destination network, or the number of networks if there is no route.
  std::size_t route_packet(std::size_t from, std::string_view packet) const;
  // Applies the network faults to a packet, and passes it to its link unless they drop or delay it.
  void filter_packet(std::size_t from, std::string_view packet, std::int64_t now_ns) REQUIRES(mutex_);
  void enqueue_packet(std::size_t from, std::size_t to, std::string_view packet, std::int64_t now_ns)
      REQUIRES(mutex_);
  // Delivers the packets that are due. Returns the time at which the next packet is due.
  std::int64_t deliver_due_packets(std::int64_t now_ns) REQUIRES(mutex_);
  std::int64_t release_delayed_packets(std::int64_t now_ns) REQUIRES(mutex_);
  std::string format_link_stats() const REQUIRES(mutex_);

  const std::vector<LabNetwork>& networks_;
  std::vector<std::string> names_;
  std::deque<BgpRouteTable> learned_;  // BGP routes of each network; accessed only by the router thread

  // Guards the links that packets pass through. Held for one event loop iteration: up to a few hundred
  // packets per network.
  Mutex mutex_;
  std::vector<EmulatedLink> links_
      GUARDED_BY(mutex_);  // one directed link per (from, to) pair; links from a network to itself are unused

  // Indexes into `links_` of the links with packets in flight.
  std::vector<std::size_t> busy_ GUARDED_BY(mutex_);
  std::vector<BrownoutInjector> brownouts_ GUARDED_BY(mutex_);  // brownout state of each network
  std::vector<PacketFilter> faults_ GUARDED_BY(mutex_);
  struct DelayedPacket {
    std::size_t from, to;
    std::string bytes;
  };
  // The packets that network faults delay, by the time at which they enter their link.
  std::multimap<std::int64_t, DelayedPacket> delayed_ GUARDED_BY(mutex_);
  int end_fd_;
  Thread thread_;
};

}  // namespace meridian::lab

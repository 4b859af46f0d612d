#pragma once

#include <deque>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "deploy/lab/brownout.h"
#include "deploy/lab/family_loss.h"
#include "deploy/lab/learned_routes.h"
#include "deploy/lab/network.h"
#include "deploy/lab/way.h"
#include "lib/base/mutex.h"

namespace meridian::lab {

// Carries packets between networks, on a thread of its own, with the delay, the loss and the bandwidth of
// their links. Packets for addresses of no network go by the routes that BIRD has learned in the sender's
// network. Other functions than the constructor may be called from any thread.
class PacketRouter {
 public:
  // The networks must outlive the router. The caller has blocked the signals that it handles itself.
  // A brownout affects `client_port`.
  explicit PacketRouter(const std::vector<LabNetwork>& networks,
                        std::uint16_t client_port = BrownoutInjector::kHttpPort);
  ~PacketRouter();
  PacketRouter(const PacketRouter&) = delete;
  PacketRouter& operator=(const PacketRouter&) = delete;

  // Runs one of the commands `link WAYS SHAPE`, `cut WAYS`, `heal WAYS` and `show`. Returns the output of
  // `show`, otherwise "".
  [[nodiscard]] Result<std::string> run_command(std::string_view line) EXCLUDES(mutex_);
  void set_link_shape(const DirectedLinks& links, const LinkShape& shape) EXCLUDES(mutex_);
  void set_link_cut(const DirectedLinks& links, bool cut) EXCLUDES(mutex_);
  void set_brownout(std::size_t place, bool on) EXCLUDES(mutex_);
  void set_family_outage(std::size_t place, AddressFamilyOutage loss) EXCLUDES(mutex_);

 private:
  void run();
  void read_packets(std::size_t from, std::int64_t now_ns) REQUIRES(mutex_);
  // The place that a packet goes to; the number of networks if it is none.
  std::size_t route_packet(std::size_t from, std::string_view packet) const;
  void enqueue_packet(std::size_t from, std::string_view packet, std::int64_t now_ns) REQUIRES(mutex_);
  // Delivers the packets that are due. Returns the time when the next one is.
  std::int64_t deliver_due_packets(std::int64_t now_ns) REQUIRES(mutex_);
  std::int64_t release_delayed_packets(std::int64_t now_ns) REQUIRES(mutex_);
  std::string format_link_stats() const REQUIRES(mutex_);

  const std::vector<LabNetwork>& networks_;
  std::vector<std::string> names_;
  std::deque<LearnedRoutes> learned_;  // one for each network; used by the thread alone
  // Guards the links that packets pass through. Held for one turn of the loop: some hundred packets of each
  // network.
  Mutex mutex_;
  std::vector<EmulatedLink> links_
      GUARDED_BY(mutex_);  // from each network to each other one; those to itself stay unused
  std::vector<std::size_t> busy_ GUARDED_BY(mutex_);            // places in ways_ of those that have packets
  std::vector<BrownoutInjector> brownouts_ GUARDED_BY(mutex_);  // one for each network
  std::vector<AddressFamilyOutage> losses_ GUARDED_BY(mutex_);  // one for each network
  int end_fd_;
  std::thread thread_;
};

}  // namespace meridian::lab

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/health/observers.h"
#include "lib/net/address.h"
#include "lib/net/event_loop.h"
#include "lib/probe/neighbour_message.h"
#include "lib/wire/verdict.h"

namespace meridian::probe {

// Sends this node's observations of the regions to its neighbours by UDP, twice a second and whenever they
// change, and receives theirs. Each address has one vote, so that a neighbour can lie for itself only. A
// message counts if it was sealed with the secret, is newer than the one before, and is not older than
// kMostClockMs. On one loop.
class NeighbourGossip final : FdHandler {
 public:
  static constexpr std::int64_t kBroadcastIntervalMs = 500;
  // The largest allowed difference between clocks.
  static constexpr std::int64_t kMaxClockMs = 30'000;

  struct Options {
    health::ObserverCandidate self;
    SocketAddress listen;
    std::vector<SocketAddress> addresses;  // this node may be among them
    MessageCipher seal;
  };
  struct Dependencies {
    EventLoop& loop;
    std::function<wire::HealthView()> local_view;  // of this node
    std::function<void()> on_message;              // after each message
    std::function<void(const std::string&)> say;
  };
  [[nodiscard]] static Result<std::unique_ptr<NeighbourGossip>> open(Options options, Dependencies parts);
  NeighbourGossip(const NeighbourGossip&) = delete;
  NeighbourGossip& operator=(const NeighbourGossip&) = delete;

  const SocketAddress& address() const { return options_.listen; }  // with the port that the kernel chose
  void broadcast_view();
  // Replaces the list of neighbours. The state of those that stay is kept.
  void set_addresses(const std::vector<SocketAddress>& addresses);

  struct NeighbourReport {
    health::ObserverCandidate member;
    wire::HealthView view;
    std::int64_t age_ms = 0;  // of the last message
  };
  // All that have ever been heard, in the order of the addresses.
  std::vector<NeighbourReport> latest_reports() const;
  // Each address except this node's, and whether messages come from it.
  std::vector<std::pair<std::string, bool>> liveness_by_address() const;

 private:
  struct NeighbourState {
    SocketAddress address;
    NeighbourMessage last;
    std::int64_t received_ms = 0;
    // The neighbour's observation of each region, and its time: a message may cover only some regions.
    std::map<std::string, std::pair<wire::Observation, std::int64_t>> regions;
    std::string last_error;  // as it was last told
    bool is_self = false;
    bool is_alive = false;  // as it was last told
  };
  // Closed after the watch is gone.
  struct Socket {
    const int fd;
    explicit Socket(int opened) : fd(opened) {}
    ~Socket();
    Socket(const Socket&) = delete;
    Socket& operator=(const Socket&) = delete;
  };
  NeighbourGossip(int fd, Options options, Dependencies parts);
  void on_fd_ready(bool readable, bool writable) override;
  void handle_message(std::string_view datagram, const SocketAddress& from);
  std::string handle_message(const Result<NeighbourMessage>& message, NeighbourState& from);

  const Options options_;
  const Dependencies parts_;
  const Socket socket_;
  const std::uint64_t run_;
  std::int64_t last_us_ = 0;  // of the last datagram that was sent
  std::vector<NeighbourState> neighbours_;
  bool logged_unknown_sender_ = false;  // one was told
  FdWatch watch_;
  Timer timer_;
};

}  // namespace meridian::probe

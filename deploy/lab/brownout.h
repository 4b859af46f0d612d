#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <unordered_set>

namespace meridian::lab {

// Makes a region answer badly without its edges knowing: of the connections that begin meanwhile, half lead
// to another server in the region, which answers with errors, and all answers leave later. Works on the
// packets from and to the region. One thread.
class BrownoutInjector {
 public:
  static constexpr std::uint16_t kHttpPort = 80;           // where edges listen
  static constexpr std::uint16_t kErrorServerPort = 8099;  // where the server with the errors does
  static constexpr std::int64_t kResponseDelayNs = 500'000'000;

  // `port` is where clients reach the edges.
  explicit BrownoutInjector(std::uint16_t port = kHttpPort) : port_(port) {}

  // While off, connections that already lead to the other server stay there.
  void set_enabled(bool on) { is_on_ = on; }

  // A packet on its way to the region; changes its port if need be.
  void process_inbound(std::span<char> packet);
  // A packet that leaves the region. False: the packet is kept, and next() gives it later.
  bool process_outbound(std::span<char> packet, std::int64_t now_ns);
  // When the next packet that was kept may leave; INT64_MAX if there is none.
  std::int64_t next_due_ns() const;
  std::string pop_delayed_packet();

 private:
  // The limit of remembered clients that were diverted. The older half is forgotten when there are too many.
  static constexpr std::size_t kMaxClients = 50'000;
  bool is_in_use() const { return is_on_ || !recent_.empty(); }
  bool is_diverted(std::uint64_t client) const { return recent_.contains(client) || older_.contains(client); }
  void divert_client(std::uint64_t client);

  struct DelayedPacket {
    std::int64_t due_ns;
    std::string packet;
  };
  std::uint16_t port_;
  bool is_on_ = false;
  std::unordered_set<std::uint64_t> recent_, older_;
  std::deque<DelayedPacket> delayed_;
};

}  // namespace meridian::lab

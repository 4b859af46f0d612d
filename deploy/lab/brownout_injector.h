#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <unordered_set>

namespace meridian::lab {

// Degrades a region without its edges noticing: half of the new connections are diverted to a server that
// returns errors, and all responses are delayed. Works by rewriting the region's packets. Not thread-safe.
class BrownoutInjector {
 public:
  static constexpr std::uint16_t kHttpPort = 80;           // the edges' HTTP port
  static constexpr std::uint16_t kErrorServerPort = 8099;  // port of the server that returns errors
  static constexpr std::int64_t kResponseDelayNs = 500'000'000;

  // `port` is the port on which clients reach the edges.
  explicit BrownoutInjector(std::uint16_t port = kHttpPort) : port_(port) {}

  // Turns the brownout on or off. Connections that are already diverted stay diverted.
  void set_enabled(bool on) { is_on_ = on; }

  // Processes a packet entering the region, rewriting its destination port if the connection is diverted.
  void process_inbound(std::span<char> packet);
  // Processes a packet leaving the region. Returns false if the packet is delayed; pop_delayed_packet()
  // returns it later.
  bool pass_or_delay_outbound(std::span<char> packet, std::int64_t now_ns);
  // Returns when the next delayed packet is due, or INT64_MAX if there is none.
  std::int64_t next_delayed_packet_due_ns() const;
  std::string pop_delayed_packet();

 private:
  // Maximum number of diverted connections in `recent_`. When it is full, it replaces `older_`, whose
  // connections are forgotten.
  static constexpr std::size_t kMaxClients = 50'000;
  bool has_any_effect() const { return is_on_ || !recent_.empty(); }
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

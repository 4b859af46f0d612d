#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "deploy/lab/link.h"
#include "lib/base/random.h"

namespace meridian::lab {

// One direction of a link: the packets that travel from one region to another.
class EmulatedLink {
 public:
  explicit EmulatedLink(Random& random) : random_(random) {}

  // Accepts a packet, or drops it: by chance, because the link is cut, because the queue before a link with a
  // bandwidth is full, or because too much data is in transit.
  void send(std::string_view packet, std::int64_t now_ns);
  bool is_idle() const { return packets_.empty(); }
  // The arrival time of the next packet; INT64_MAX if there is none.
  std::int64_t next_arrival_ns() const;
  // The next packet, which has arrived at next_ns().
  std::string receive();

  // Packets that are already in transit keep their arrival time.
  void set_shape(const LinkShape& shape) { shape_ = shape, free_ns_ = 0; }
  // Cutting also drops the packets in transit.
  void set_cut(bool cut);

  std::uint64_t packets_sent() const { return packets_sent_; }
  std::uint64_t packets_lost() const { return packets_lost_; }

  // Largest number of bytes in transit: a second and a half at 1 Gbit/s.
  static constexpr std::size_t kMaxBytes = 192U << 20;
  // How long packets may wait for their turn on a link with a bandwidth. A slow link has room for this many
  // bytes nevertheless.
  static constexpr std::int64_t kLongestQueue_ns = 100'000'000;
  static constexpr std::uint64_t kMinQueueBytes = 16 * 1500;

 private:
  struct Packet {
    std::int64_t due_ns;
    std::string bytes;
  };

  // The time at which the last bit of a packet that arrives now has left; nothing if the queue is full.
  std::optional<std::int64_t> reserve_transmit_time(std::size_t bytes, std::int64_t now_ns);

  Random& random_;
  LinkShape shape_;
  bool cut_ = false;
  std::deque<Packet> packets_;
  std::size_t bytes_ = 0;
  std::int64_t free_ns_ = 0;  // when the packets that wait for their turn have left
  std::uint64_t packets_sent_ = 0, packets_lost_ = 0;
};

}  // namespace meridian::lab

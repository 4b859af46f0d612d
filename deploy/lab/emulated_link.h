#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "deploy/lab/link.h"
#include "lib/base/random.h"

namespace meridian::lab {

// One direction of an emulated link, holding the packets in flight from one network to another.
class EmulatedLink {
 public:
  explicit EmulatedLink(Random& random) : random_(random) {}

  // Enqueues a packet, or drops it: by random loss, because the link is cut, because the queue of a
  // rate-limited link is full, or because too much data is in flight.
  void send(std::string_view packet, std::int64_t now_ns);
  // Counts a packet that a network fault has dropped.
  void count_dropped_packet() { ++packets_sent_, ++packets_lost_; }
  bool is_idle() const { return packets_.empty(); }
  // Returns the arrival time of the next packet, or INT64_MAX if there is none.
  std::int64_t next_arrival_ns() const;
  // Removes and returns the next packet. Call once next_arrival_ns() has been reached.
  std::string receive();

  // Changes the link's properties. Packets already in flight keep their arrival time.
  void set_shape(const LinkShape& shape) { shape_ = shape, free_ns_ = 0; }
  // Cuts or restores the link. Cutting also drops the packets in flight.
  void set_cut(bool cut);

  std::uint64_t packets_sent() const { return packets_sent_; }
  std::uint64_t packets_lost() const { return packets_lost_; }

  // Maximum bytes in flight: 1.5 seconds at 1 Gbit/s.
  static constexpr std::size_t kMaxBytes = 192U << 20;
  // Maximum queueing delay on a rate-limited link. A slow link still queues at least kMinQueueBytes.
  static constexpr std::int64_t kLongestQueue_ns = 100'000'000;
  static constexpr std::uint64_t kMinQueueBytes = 16 * 1500;

 private:
  struct Packet {
    std::int64_t due_ns;
    std::string bytes;
  };

  // Reserves transmission time for a packet. Returns when its last bit is sent, or nullopt if the queue is
  // full.
  std::optional<std::int64_t> reserve_transmit_time(std::size_t bytes, std::int64_t now_ns);

  Random& random_;
  LinkShape shape_;
  bool cut_ = false;
  std::deque<Packet> packets_;
  std::size_t bytes_ = 0;
  std::int64_t free_ns_ = 0;  // time at which all queued packets will have been transmitted
  std::uint64_t packets_sent_ = 0, packets_lost_ = 0;
};

}  // namespace meridian::lab

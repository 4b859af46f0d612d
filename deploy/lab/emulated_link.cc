#include "deploy/lab/emulated_link.h"

#include <algorithm>
#include <limits>

namespace meridian::lab {

std::optional<std::int64_t> EmulatedLink::reserve_transmit_time(std::size_t bytes, std::int64_t now_ns) {
  if (shape_.rate == 0) return now_ns;
  const double ns_of_byte = 8e9 / static_cast<double>(shape_.rate);
  const auto longest_ns =
      std::max(kLongestQueue_ns, static_cast<std::int64_t>(ns_of_byte * static_cast<double>(kMinQueueBytes)));
  const std::int64_t turn_ns = std::max(free_ns_, now_ns);
  if (turn_ns - now_ns > longest_ns) return std::nullopt;
  return free_ns_ = turn_ns + static_cast<std::int64_t>(ns_of_byte * static_cast<double>(bytes));
}

void EmulatedLink::send(std::string_view packet, std::int64_t now_ns) {
  ++packets_sent_;
  // Use 53 random bits, the most that a double represents exactly.
  const double chance = static_cast<double>(random_.next_u64() >> 11) / 9007199254740992.0;
  const bool is_lost = cut_ || chance < shape_.loss || bytes_ + packet.size() > kMaxBytes;
  const std::optional<std::int64_t> sent_ns =
      is_lost ? std::nullopt : reserve_transmit_time(packet.size(), now_ns);
  if (!sent_ns) {
    ++packets_lost_;
    return;
  }
  std::int64_t due_ns = *sent_ns + shape_.delay_ns;
  if (shape_.jitter_ns > 0) {
    due_ns +=
        static_cast<std::int64_t>(random_.next_u64() % static_cast<std::uint64_t>(shape_.jitter_ns + 1));
  }
  if (!packets_.empty()) due_ns = std::max(due_ns, packets_.back().due_ns);
  packets_.push_back({due_ns, std::string(packet)});
  bytes_ += packet.size();
}

std::int64_t EmulatedLink::next_arrival_ns() const {
  return packets_.empty() ? std::numeric_limits<std::int64_t>::max() : packets_.front().due_ns;
}

std::string EmulatedLink::receive() {
  std::string packet = std::move(packets_.front().bytes);
  packets_.pop_front();
  bytes_ -= packet.size();
  return packet;
}

void EmulatedLink::set_cut(bool cut) {
  cut_ = cut;
  if (!cut) return;
  packets_lost_ += packets_.size();
  packets_.clear();
  bytes_ = 0;
  free_ns_ = 0;
}

}  // namespace meridian::lab

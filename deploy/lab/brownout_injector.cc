#include "deploy/lab/brownout_injector.h"

#include <limits>
#include <utility>

#include "deploy/lab/packet.h"

namespace meridian::lab {

void BrownoutInjector::divert_client(std::uint64_t client) {
  if (recent_.size() >= kMaxClients) older_ = std::exchange(recent_, {});
  recent_.insert(client);
}

void BrownoutInjector::process_inbound(std::span<char> packet) {
  if (!has_any_effect()) return;
  std::optional<TcpSegment> segment = TcpSegment::from_packet(packet);
  if (!segment || segment->destination_port() != port_) return;
  const std::uint64_t client = segment->source_hash();
  // Select the diverted half by a hash of the client's address and port, so that a retransmitted SYN gets the
  // same treatment.
  const bool is_unlucky = (client & 1U) != 0;
  if (segment->is_initial_syn()) {
    recent_.erase(client);
    older_.erase(client);
    if (is_on_ && is_unlucky) divert_client(client);
  }
  if (is_diverted(client)) segment->set_destination_port(kErrorServerPort);
}

bool BrownoutInjector::pass_or_delay_outbound(std::span<char> packet, std::int64_t now_ns) {
  if (!has_any_effect()) return true;
  std::optional<TcpSegment> segment = TcpSegment::from_packet(packet);
  if (!segment) return true;
  if (segment->source_port() == kErrorServerPort && is_diverted(segment->destination_hash()))
    segment->set_source_port(port_);
  // Do not delay pure ACKs, so that the network RTT looks normal and only responses are slow.
  if (!is_on_ || segment->source_port() != port_ || !segment->has_data_fin_or_rst()) return true;
  delayed_.push_back({now_ns + kResponseDelayNs, std::string(packet.data(), packet.size())});
  return false;
}

std::int64_t BrownoutInjector::next_delayed_packet_due_ns() const {
  return delayed_.empty() ? std::numeric_limits<std::int64_t>::max() : delayed_.front().due_ns;
}

std::string BrownoutInjector::pop_delayed_packet() {
  std::string packet = std::move(delayed_.front().packet);
  delayed_.pop_front();
  return packet;
}

}  // namespace meridian::lab

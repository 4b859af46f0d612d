#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/world.h"
#include "lib/net/connect.h"
#include "lib/net/dns_channel.h"

namespace meridian::drill {

// The resolver of one simulated client: asks its DNS server, each time or only once. Caches nothing else,
// so that the server alone decides how old an answer is. On its loop's thread; the channel outlives it.
class SiteNames final : public Resolver {
 public:
  enum class Memory : std::uint8_t { kNone, kForEver };

  // `watched`: the region to report when an answer has addresses of several.
  SiteNames(DnsChannel& dns, const World& world, std::size_t watched, Memory memory)
      : dns_(dns), world_(world), watched_(watched), memory_(memory) {}

  std::unique_ptr<Operation> resolve(const std::string& host, std::uint16_t port, Done done) override;

  // The region of the last answer; kNoRegion: there was none, or it is not of the fleet.
  std::uint16_t sent_to() const { return sent_to_; }
  // Whether all addresses of the last answer belong to one region.
  bool is_certain() const { return is_certain_; }

 private:
  struct Waiter;
  class Waiting;
  void ask(const std::string& host, std::uint16_t port, DnsType type, const std::shared_ptr<Waiter>& waiter);
  void take(std::vector<SocketAddress> found, std::uint16_t port);

  DnsChannel& dns_;
  const World& world_;
  const std::size_t watched_;
  const Memory memory_;
  std::vector<SocketAddress> addresses_;  // of the last answer
  std::uint16_t sent_to_ = kNoRegion;
  bool is_certain_ = false;
};

}  // namespace meridian::drill

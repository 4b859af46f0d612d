#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "lib/dns/ip_bytes.h"

namespace meridian::name_server {

// The answer for clients from `first` up to the next range. Addresses count in networks of /24 (IPv4) and /56
// (IPv6), because resolvers send no longer prefixes.
struct AnswerRange {
  std::uint64_t first = 0;
  std::uint16_t answer = 0;
};
inline constexpr unsigned kV4Bits = 24;
inline constexpr unsigned kV6Bits = 56;

// The network of an address, of an IPv4 or IPv6 one by its size.
std::uint64_t network_number(const dns::IpBytes& ip);

// Finds the answer for a client, and the widest network whose clients all get the same one. These networks
// never overlap. An IPv4 address costs one or two reads of memory, and two bytes for each /24 of those /16
// networks that are divided. Immutable.
class ClientPrefixTable {
 public:
  static constexpr std::uint16_t kMaxAnswers = 2048;
  struct LookupResult {
    std::uint16_t answer = 0;
    std::uint8_t scope = 0;  // prefix length of the network that gets this answer
    bool operator==(const LookupResult&) const = default;
  };

  // The ranges ascend from 0. Answers are below kMostAnswers.
  ClientPrefixTable(std::span<const AnswerRange> v4, std::span<const AnswerRange> v6);

  LookupResult find(const dns::IpBytes& client) const;
  // How many networks have an answer of their own.
  std::size_t network_count() const { return v4_networks_ + v6_.size(); }
  std::size_t memory_bytes() const;

 private:
  struct Network {
    std::uint64_t first;
    LookupResult found;
  };
  void add_v4(std::uint64_t first, unsigned prefix, std::uint16_t answer);
  void index_v6();
  LookupResult find_v6(std::uint64_t network) const;

  // For each /16: an answer and its scope, or the number of a block with one for each /24.
  std::vector<std::uint32_t> v4_;
  std::vector<std::uint16_t> v4_blocks_;
  std::size_t v4_networks_ = 0;
  std::vector<Network> v6_;              // ascending from 0
  std::vector<std::uint32_t> v6_begin_;  // the first one within each /16, and the end
};

}  // namespace meridian::name_server

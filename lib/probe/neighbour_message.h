#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/aead.h"
#include "lib/base/result.h"
#include "lib/health/observers.h"
#include "lib/wire/verdict.h"

// The datagrams in which control nodes and name servers tell each other about the regions. Pure, except for
// random numbers.
namespace meridian::probe {

struct NeighbourMessage {
  health::ObserverCandidate from;
  std::uint64_t run_id = 0;  // of the sender: a random number that it keeps until it ends
  // By the sender's clock, since the Unix epoch. Grows with each message, so that none is taken twice.
  std::int64_t sent_us = 0;
  wire::HealthView view;
  bool operator==(const NeighbourMessage&) const = default;
};

// Encrypts messages and proves that they come from a holder of the secret (AES-256-GCM). Immutable.
class MessageCipher {
 public:
  // This many bytes fit into one packet on any network.
  static constexpr std::size_t kMaxBytes = 1232;
  // The limit for a datagram about one region with very many faults, which IP fragments.
  static constexpr std::size_t kMaxFragmentedBytes = 32 * 1024;

  // Each line has one secret of 32 hex digits, as DNS cookies have them (lib/dns/server_cookies.h). The first
  // one seals; all of them open.
  [[nodiscard]] static Result<MessageCipher> parse(std::string_view text);

  // Several datagrams if the regions need them. Each has a part of the regions, and a time of its own.
  std::vector<std::string> encrypt(const NeighbourMessage& message) const;
  // Fails if the datagram is damaged, was sealed with another secret, or is of another version.
  [[nodiscard]] Result<NeighbourMessage> decrypt(std::string_view datagram) const;

 private:
  explicit MessageCipher(std::vector<Aes256Gcm::Key> keys) : keys_(std::move(keys)) {}
  std::string encrypt_datagram(std::string text) const;

  std::vector<Aes256Gcm::Key> keys_;  // at least one
};

}  // namespace meridian::probe

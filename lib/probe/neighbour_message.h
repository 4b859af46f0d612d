#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/aead.h"
#include "lib/base/result.h"
#include "lib/health/observers.h"
#include "lib/wire/region_drain.h"
#include "lib/wire/verdict.h"

// The UDP message in which control nodes and name servers exchange their observations of region health.
// Encoding does no I/O.
namespace meridian::probe {

// Identifies what a name server answers from. Servers with one configuration may have different serials.
struct ZoneVersion {
  std::uint32_t serial = 0, checksum = 0;
  bool is_held = false;                         // the server keeps a state that a restored log has lost
  std::optional<wire::DrainState> drains = {};  // nullopt from an older release, or if there are too many
  bool operator==(const ZoneVersion&) const = default;
};

struct NeighbourMessage {
  health::HealthObserverCandidate from;
  std::uint64_t run_id = 0;  // random ID of the sending process, constant until it exits

  // Unix time on the sender's clock. Increases with each message, so that replays can be rejected.
  std::int64_t sent_us = 0;
  wire::ObserverHealthReport view;
  std::optional<ZoneVersion> zone = {};  // nullopt from a control node or an older release
  bool operator==(const NeighbourMessage&) const = default;
};

// Encrypts and authenticates neighbour messages with a shared secret (AES-256-GCM). Immutable.
class GossipMessageCipher {
 public:
  // The largest datagram that avoids IP fragmentation on any network.
  static constexpr std::size_t kMaxBytes = 1232;
  // Maximum size of an oversized datagram. Messages are split only between regions, so one region with very
  // many faults can exceed kMaxBytes. Such a datagram relies on IP fragmentation.
  static constexpr std::size_t kMaxFragmentedBytes = 32 * 1024;

  // Parses a secrets file with one secret of 32 hex digits per line, as for DNS cookies
  // (lib/dns/server_cookies.h). The first secret encrypts; all can decrypt.
  [[nodiscard]] static Result<GossipMessageCipher> parse(std::string_view text);

  // Serializes and encrypts `message`. If it is too large, splits the regions across several datagrams, each
  // with its own timestamp.
  std::vector<std::string> encrypt(const NeighbourMessage& message) const;
  // Decrypts and parses a datagram. Fails if it is corrupt, uses an unknown secret, or has another protocol
  // version.
  [[nodiscard]] Result<NeighbourMessage> decrypt(std::string_view datagram) const;

 private:
  explicit GossipMessageCipher(std::vector<Aes256Gcm::Key> keys) : keys_(std::move(keys)) {}
  std::string encrypt_datagram(std::string text) const;

  std::vector<Aes256Gcm::Key> keys_;  // keys derived from the secrets; never empty, and the first encrypts
};

}  // namespace meridian::probe

#pragma once

#include <ngtcp2/ngtcp2.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/aead.h"
#include "lib/quic/datagram.h"

// The packets that a server sends without a connection. A function returns "" if none should be sent.
namespace meridian::quic {

std::string make_version_negotiation(const ngtcp2_version_cid& received);
// Closes the connection that a client's Initial packet would begin.
std::string make_refusal(const ngtcp2_pkt_hd& initial, std::uint64_t error_code);

// Makes and checks the tokens that depend on a listener's secret.
class TokenIssuer {
 public:
  static constexpr std::int64_t kRetryLifetimeMs = 10'000;

  explicit TokenIssuer(const Aes256Gcm::Key& secret);

  // Asks the client to repeat its Initial packet with a token, which proves its address.
  std::string make_retry(const ngtcp2_pkt_hd& initial, const SocketAddress& client,
                         std::int64_t now_ms) const;
  // Returns false for a token that the client has from another server, which is no error.
  static bool has_retry_token(const ngtcp2_pkt_hd& initial);
  // Returns the destination ID of the client's first Initial packet, or nullopt if the token is invalid.
  std::optional<ngtcp2_cid> check_retry_token(const ngtcp2_pkt_hd& initial, const SocketAddress& client,
                                              std::int64_t now_ms) const;

  // Writes NGTCP2_STATELESS_RESET_TOKENLEN bytes.
  void write_reset_token(std::string_view id, std::uint8_t* to) const;
  // The reset is shorter than the datagram that it answers, so that two servers cannot exchange resets
  // forever (RFC 9000 section 10.3.3).
  std::string make_stateless_reset(std::string_view id, std::size_t received_bytes) const;

 private:
  std::string sign_retry_token(std::string_view content, const ngtcp2_cid& retry_id,
                               const SocketAddress& client) const;

  const Aes256Gcm::Key retry_key_;
  const Aes256Gcm::Key reset_key_;
};

}  // namespace meridian::quic

#include "lib/quic/stateless_packets.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "lib/base/digest.h"
#include "lib/quic/packet_protection.h"

namespace meridian::quic {
namespace {

// A Retry token has this prefix, the time of its issue, the client's first destination ID and a signature.
constexpr std::string_view kRetryPrefix = "MRt1";
constexpr std::size_t kRetryIdOffset = kRetryPrefix.size() + sizeof(std::int64_t);
constexpr std::size_t kSignatureBytes = 16;

using PacketBuffer = std::array<std::uint8_t, kMinDatagramBytes>;

std::string written_packet(const PacketBuffer& buffer, ngtcp2_ssize size) {
  return std::string(as_text(buffer.data(), size > 0 ? static_cast<std::size_t>(size) : 0));
}

}  // namespace

std::string make_version_negotiation(const ngtcp2_version_cid& received) {
  constexpr std::uint32_t kVersion = NGTCP2_PROTO_VER_V1;
  PacketBuffer to;
  return written_packet(
      to, ngtcp2_pkt_write_version_negotiation(to.data(), to.size(), 0x40, received.scid, received.scidlen,
                                               received.dcid, received.dcidlen, &kVersion, 1));
}

std::string make_refusal(const ngtcp2_pkt_hd& initial, std::uint64_t error_code) {
  const ngtcp2_crypto_ctx suite = to_crypto_context(CipherSuite::initial());
  const PacketKeys keys(CipherSuite::initial(),
                        initial_secret(as_text(initial.dcid.data, initial.dcid.datalen), Direction::kSend));
  const ngtcp2_crypto_aead_ctx key{keys.aead.get()};
  const ngtcp2_crypto_cipher_ctx mask{keys.header_cipher.get()};
  PacketBuffer to;
  return written_packet(to, ngtcp2_pkt_write_connection_close(
                                to.data(), to.size(), initial.version, &initial.scid, &initial.dcid,
                                error_code, nullptr, 0, crypto_callbacks().encrypt, &suite.aead, &key,
                                as_bytes(keys.iv), crypto_callbacks().hp_mask, &suite.hp, &mask));
}

TokenIssuer::TokenIssuer(const Aes256Gcm::Key& secret)
    : retry_key_(derive_key(secret, "retry")), reset_key_(derive_key(secret, "stateless reset")) {}

std::string TokenIssuer::sign_retry_token(std::string_view content, const ngtcp2_cid& retry_id,
                                          const SocketAddress& client) const {
  std::string text = client.to_string() + ' ' + static_cast<char>(retry_id.datalen);
  text.append(as_text(retry_id.data, retry_id.datalen)).append(content);
  return std::string(as_text(derive_key(retry_key_, text).data(), kSignatureBytes));
}

std::string TokenIssuer::make_retry(const ngtcp2_pkt_hd& initial, const SocketAddress& client,
                                    std::int64_t now_ms) const {
  // This ID names no socket, so the next packet reaches the newest process even after an upgrade.
  ngtcp2_cid retry_id{16, {}};
  fill_random(retry_id.data, retry_id.datalen);
  std::string token(kRetryPrefix);
  token.append(as_text(&now_ms, sizeof now_ms)).append(as_text(initial.dcid.data, initial.dcid.datalen));
  token += sign_retry_token(token, retry_id, client);
  const ngtcp2_crypto_ctx suite = to_crypto_context(CipherSuite::initial());
  const CipherPtr cipher = make_cipher(CipherSuite::initial().aead, NGTCP2_RETRY_KEY_V1);
  const ngtcp2_crypto_aead_ctx key{cipher.get()};
  PacketBuffer to;
  return written_packet(to, ngtcp2_pkt_write_retry(to.data(), to.size(), initial.version, &initial.scid,
                                                   &retry_id, &initial.dcid, as_bytes(token), token.size(),
                                                   crypto_callbacks().encrypt, &suite.aead, &key));
}

bool TokenIssuer::has_retry_token(const ngtcp2_pkt_hd& initial) {
  return as_text(initial.token, initial.tokenlen).starts_with(kRetryPrefix);
}

std::optional<ngtcp2_cid> TokenIssuer::check_retry_token(const ngtcp2_pkt_hd& initial,
                                                         const SocketAddress& client,
                                                         std::int64_t now_ms) const {
  constexpr std::size_t kFixedBytes = kRetryIdOffset + kSignatureBytes;
  const std::string_view token = as_text(initial.token, initial.tokenlen);
  if (token.size() < kFixedBytes || token.size() > kFixedBytes + NGTCP2_MAX_CIDLEN) return std::nullopt;
  const std::string_view content = token.substr(0, token.size() - kSignatureBytes);
  if (!equals_in_constant_time(token.substr(content.size()), sign_retry_token(content, initial.dcid, client)))
    return std::nullopt;
  std::int64_t issued_ms = 0;
  std::memcpy(&issued_ms, &token[kRetryPrefix.size()], sizeof issued_ms);
  if (issued_ms < now_ms - kRetryLifetimeMs) return std::nullopt;
  ngtcp2_cid original{};
  ngtcp2_cid_init(&original, initial.token + kRetryIdOffset, token.size() - kFixedBytes);
  return original;
}

void TokenIssuer::write_reset_token(std::string_view id, std::uint8_t* to) const {
  std::memcpy(to, derive_key(reset_key_, id).data(), NGTCP2_STATELESS_RESET_TOKENLEN);
}

std::string TokenIssuer::make_stateless_reset(std::string_view id, std::size_t received_bytes) const {
  constexpr std::size_t kMinBytes = NGTCP2_MIN_STATELESS_RESET_RANDLEN + NGTCP2_STATELESS_RESET_TOKENLEN;
  // From this size on, a reset looks like a packet with an ID of any length.
  constexpr std::size_t kMaxBytes = 43;
  if (received_bytes <= kMinBytes) return {};
  std::array<std::uint8_t, NGTCP2_STATELESS_RESET_TOKENLEN> token{};
  write_reset_token(id, token.data());
  std::array<std::uint8_t, kMaxBytes> noise{};
  fill_random(noise.data(), noise.size());
  PacketBuffer to;
  return written_packet(
      to, ngtcp2_pkt_write_stateless_reset(to.data(), to.size(), token.data(), noise.data(),
                                           std::min(received_bytes - 1, kMaxBytes) - token.size()));
}

}  // namespace meridian::quic

#include "lib/quic/packet_protection.h"

#include <openssl/core_names.h>
#include <openssl/hmac.h>

#include <array>
#include <cstring>

#include "lib/base/aead.h"
#include "lib/base/check.h"
#include "lib/quic/datagram.h"

// The calls in a CHECK fail only if the process has no memory left.
namespace meridian::quic {
namespace {

constexpr std::uint16_t kAes128Suite = 0x1301, kAes256Suite = 0x1302, kChaChaSuite = 0x1303;

thread_local std::uint64_t authenticated_packets = 0;

std::string hmac(const EVP_MD* hash, std::string_view key, std::string_view text) {
  std::array<std::uint8_t, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  CHECK(HMAC(hash, key.data(), static_cast<int>(key.size()), as_bytes(text), text.size(), digest.data(),
             &size) != nullptr);
  return std::string(as_text(digest.data(), size));
}

template <class Handle>
EVP_CIPHER_CTX* cipher_of(const Handle* handle) {
  return static_cast<EVP_CIPHER_CTX*>(handle->native_handle);
}

std::array<OSSL_PARAM, 2> tag_parameter(const std::uint8_t* tag) {
  return {{OSSL_PARAM_octet_string(OSSL_CIPHER_PARAM_AEAD_TAG, const_cast<std::uint8_t*>(tag), kTagBytes),
           OSSL_PARAM_END}};
}

int encrypt_packet(std::uint8_t* to, const ngtcp2_crypto_aead*, const ngtcp2_crypto_aead_ctx* key,
                   const std::uint8_t* text, std::size_t size, const std::uint8_t* nonce, std::size_t,
                   const std::uint8_t* header, std::size_t header_size) {
  return seal(cipher_of(key), nonce, as_text(header, header_size), as_text(text, size), to)
             ? 0
             : NGTCP2_ERR_CALLBACK_FAILURE;
}

int decrypt_packet(std::uint8_t* to, const ngtcp2_crypto_aead*, const ngtcp2_crypto_aead_ctx* key,
                   const std::uint8_t* text, std::size_t size, const std::uint8_t* nonce, std::size_t,
                   const std::uint8_t* header, std::size_t header_size) {
  if (size < kTagBytes) return NGTCP2_ERR_DECRYPT;
  size -= kTagBytes;
  EVP_CIPHER_CTX* const aead = cipher_of(key);
  int written = 0;
  if (EVP_DecryptInit_ex(aead, nullptr, nullptr, nullptr, nonce) != 1 ||
      EVP_DecryptUpdate(aead, nullptr, &written, header, static_cast<int>(header_size)) != 1 ||
      EVP_DecryptUpdate(aead, to, &written, text, static_cast<int>(size)) != 1 ||
      EVP_CIPHER_CTX_set_params(aead, tag_parameter(text + size).data()) != 1 ||
      EVP_DecryptFinal_ex(aead, to + size, &written) != 1)
    return NGTCP2_ERR_DECRYPT;
  ++authenticated_packets;
  return 0;
}

// AES encrypts the sample, while ChaCha20 takes it as counter and nonce (RFC 9001 section 5.4). ngtcp2 gives
// `to` the size of a sample.
int make_header_mask(std::uint8_t* to, const ngtcp2_crypto_cipher* suite, const ngtcp2_crypto_cipher_ctx* key,
                     const std::uint8_t* sample) {
  static constexpr std::uint8_t kZeros[NGTCP2_HP_SAMPLELEN] = {};
  const bool is_chacha = static_cast<const CipherSuite*>(suite->native_handle)->id == kChaChaSuite;
  int written = 0;
  const bool is_done =
      (!is_chacha || EVP_EncryptInit_ex(cipher_of(key), nullptr, nullptr, nullptr, sample) == 1) &&
      EVP_EncryptUpdate(cipher_of(key), to, &written, is_chacha ? kZeros : sample, NGTCP2_HP_SAMPLELEN) == 1;
  return is_done ? 0 : NGTCP2_ERR_CALLBACK_FAILURE;
}

CipherPtr make_packet_aead(const CipherSuite& suite, std::string_view secret) {
  return make_cipher(suite.aead, suite.expand_label(secret, "quic key", suite.key_bytes()));
}

int update_keys(ngtcp2_conn* connection, std::uint8_t* receive_secret, std::uint8_t* send_secret,
                ngtcp2_crypto_aead_ctx* receive_key, std::uint8_t* receive_iv,
                ngtcp2_crypto_aead_ctx* send_key, std::uint8_t* send_iv,
                const std::uint8_t* old_receive_secret, const std::uint8_t* old_send_secret, std::size_t size,
                void*) {
  const auto& suite =
      *static_cast<const CipherSuite*>(ngtcp2_conn_get_crypto_ctx(connection)->aead.native_handle);
  const auto update = [&](const std::uint8_t* old_secret, std::uint8_t* secret, std::uint8_t* iv) {
    const std::string next = suite.expand_label(as_text(old_secret, size), "quic ku", size);
    std::memcpy(secret, next.data(), size);
    std::memcpy(iv, suite.expand_label(next, "quic iv", kNonceBytes).data(), kNonceBytes);
    return make_packet_aead(suite, next).release();
  };
  receive_key->native_handle = update(old_receive_secret, receive_secret, receive_iv);
  send_key->native_handle = update(old_send_secret, send_secret, send_iv);
  return 0;
}

int install_initial_keys(ngtcp2_conn* connection, const ngtcp2_cid* id, void*) {
  const CipherSuite& suite = CipherSuite::initial();
  const ngtcp2_crypto_ctx context = to_crypto_context(suite);
  ngtcp2_conn_set_initial_crypto_ctx(connection, &context);
  PacketKeys in(suite, initial_secret(as_text(id->data, id->datalen), Direction::kReceive));
  PacketKeys out(suite, initial_secret(as_text(id->data, id->datalen), Direction::kSend));
  const ngtcp2_crypto_aead_ctx in_key{in.aead.release()}, out_key{out.aead.release()};
  const ngtcp2_crypto_cipher_ctx in_mask{in.header_cipher.release()}, out_mask{out.header_cipher.release()};
  CHECK(ngtcp2_conn_install_initial_key(connection, &in_key, as_bytes(in.iv), &in_mask, &out_key,
                                        as_bytes(out.iv), &out_mask, kNonceBytes) == 0);
  return 0;
}

}  // namespace

const CipherSuite* CipherSuite::find(std::uint16_t id) {
  const auto cipher = [](const char* name) { return EVP_CIPHER_fetch(nullptr, name, nullptr); };
  static const CipherSuite suites[] = {
      {kAes128Suite, cipher("AES-128-GCM"), cipher("AES-128-ECB"), EVP_sha256(), 1ULL << 23U, 1ULL << 52U},
      {kAes256Suite, cipher("AES-256-GCM"), cipher("AES-256-ECB"), EVP_sha384(), 1ULL << 23U, 1ULL << 52U},
      {kChaChaSuite, cipher("ChaCha20-Poly1305"), cipher("ChaCha20"), EVP_sha256(), 1ULL << 62U,
       1ULL << 36U}};
  for (const CipherSuite& suite : suites) {
    if (suite.id == id && suite.aead != nullptr && suite.header_cipher != nullptr) return &suite;
  }
  return nullptr;
}

const CipherSuite& CipherSuite::initial() {
  const CipherSuite* const suite = find(kAes128Suite);
  CHECK(suite != nullptr);
  return *suite;
}

std::string CipherSuite::expand_label(std::string_view secret, std::string_view label,
                                      std::size_t bytes) const {
  constexpr std::string_view kPrefix = "tls13 ";
  std::string info = {'\0', static_cast<char>(bytes), static_cast<char>(kPrefix.size() + label.size())};
  // The length of the empty context and HKDF's block counter follow the label.
  info.append(kPrefix).append(label).append({'\0', '\1'});
  return hmac(hash, secret, info).substr(0, bytes);
}

CipherPtr make_cipher(const EVP_CIPHER* cipher, std::string_view key) {
  CipherPtr made(EVP_CIPHER_CTX_new());
  CHECK(made != nullptr && EVP_EncryptInit_ex(made.get(), cipher, nullptr, as_bytes(key), nullptr) == 1);
  return made;
}

bool seal(EVP_CIPHER_CTX* aead, const std::uint8_t* nonce, std::string_view header,
          std::string_view plaintext, std::uint8_t* to) {
  std::uint8_t* const tag = to + plaintext.size();
  int written = 0;
  return EVP_EncryptInit_ex(aead, nullptr, nullptr, nullptr, nonce) == 1 &&
         EVP_EncryptUpdate(aead, nullptr, &written, as_bytes(header), static_cast<int>(header.size())) == 1 &&
         EVP_EncryptUpdate(aead, to, &written, as_bytes(plaintext), static_cast<int>(plaintext.size())) ==
             1 &&
         EVP_EncryptFinal_ex(aead, tag, &written) == 1 &&
         EVP_CIPHER_CTX_get_params(aead, tag_parameter(tag).data()) == 1;
}

std::string initial_secret(std::string_view client_id, Direction direction) {
  constexpr std::string_view kSalt =
      "\x38\x76\x2c\xf7\xf5\x59\x34\xb3\x4d\x17\x9a\xe6\xa4\xc8\x0c\xad\xcc\xbb\x7f\x0a";
  const CipherSuite& suite = CipherSuite::initial();
  const std::string common = hmac(suite.hash, kSalt, client_id);
  return suite.expand_label(common, direction == Direction::kReceive ? "client in" : "server in",
                            common.size());
}

PacketKeys::PacketKeys(const CipherSuite& suite, std::string_view secret)
    : aead(make_packet_aead(suite, secret)),
      header_cipher(
          make_cipher(suite.header_cipher, suite.expand_label(secret, "quic hp", suite.key_bytes()))),
      iv(suite.expand_label(secret, "quic iv", kNonceBytes)) {}

ngtcp2_crypto_ctx to_crypto_context(const CipherSuite& suite) {
  void* const handle = const_cast<CipherSuite*>(&suite);
  return {{handle, kTagBytes}, {handle}, {handle}, suite.max_sealed_packets, suite.max_forged_packets};
}

const ngtcp2_callbacks& crypto_callbacks() {
  static const ngtcp2_callbacks callbacks = [] {
    ngtcp2_callbacks to{};
    to.recv_client_initial = install_initial_keys;
    to.encrypt = encrypt_packet;
    to.decrypt = decrypt_packet;
    to.hp_mask = make_header_mask;
    to.update_key = update_keys;
    to.delete_crypto_aead_ctx = [](ngtcp2_conn*, ngtcp2_crypto_aead_ctx* key, void*) {
      EVP_CIPHER_CTX_free(cipher_of(key));
    };
    to.delete_crypto_cipher_ctx = [](ngtcp2_conn*, ngtcp2_crypto_cipher_ctx* key, void*) {
      EVP_CIPHER_CTX_free(cipher_of(key));
    };
    to.rand = [](std::uint8_t* bytes, std::size_t size, const ngtcp2_rand_ctx*) { fill_random(bytes, size); };
    to.get_path_challenge_data = [](ngtcp2_conn*, std::uint8_t* bytes, void*) {
      fill_random(bytes, NGTCP2_PATH_CHALLENGE_DATALEN);
      return 0;
    };
    return to;
  }();
  return callbacks;
}

void install_keys(ngtcp2_conn* connection, const CipherSuite& suite, ngtcp2_encryption_level level,
                  Direction direction, std::string_view secret) {
  const ngtcp2_crypto_ctx context = to_crypto_context(suite);
  ngtcp2_conn_set_crypto_ctx(connection, &context);
  PacketKeys keys(suite, secret);
  const ngtcp2_crypto_aead_ctx key{keys.aead.release()};
  const ngtcp2_crypto_cipher_ctx mask{keys.header_cipher.release()};
  const bool sends = direction == Direction::kSend;
  if (level == NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE) {
    const auto install = sends ? ngtcp2_conn_install_tx_handshake_key : ngtcp2_conn_install_rx_handshake_key;
    CHECK(install(connection, &key, as_bytes(keys.iv), kNonceBytes, &mask) == 0);
  } else {
    const auto install = sends ? ngtcp2_conn_install_tx_key : ngtcp2_conn_install_rx_key;
    CHECK(install(connection, as_bytes(secret), secret.size(), &key, as_bytes(keys.iv), kNonceBytes, &mask) ==
          0);
  }
}

std::uint64_t authenticated_packet_count() { return authenticated_packets; }

}  // namespace meridian::quic

#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>

#include "lib/quic/packet_protection.h"

// The QUIC TLS API of OpenSSL 3.5.0 has faults that 3.5.1 corrects.
#define MERIDIAN_OPENSSL_HAS_QUIC_API (OPENSSL_VERSION_NUMBER >= 0x30500010L)

namespace meridian::quic {

// Lets an SSL object exchange bare handshake messages and yield its secrets (RFC 9001 section 4).
// native_tls_adapter.cc uses OpenSSL's API for that, and record_tls_adapter.cc serves older versions.
class TlsAdapter {
 public:
  // These calls come from inside SSL_do_handshake().
  class Events {
   public:
    virtual void on_secret(ngtcp2_encryption_level level, Direction direction, std::string_view secret) = 0;
    virtual void on_handshake_output(std::string_view bytes) = 0;
    // Returns false if the parameters are invalid.
    virtual bool on_transport_parameters(std::string_view bytes) = 0;
    virtual void on_alert(std::uint8_t alert) = 0;

   protected:
    ~Events() = default;
  };

  virtual ~TlsAdapter() = default;

  // Queues bytes of the current encryption level for the next SSL_do_handshake().
  virtual void provide_input(std::string_view bytes) = 0;
  virtual void set_transport_parameters(std::string bytes) = 0;
};

// Prepares a context that serves only QUIC. Returns false if OpenSSL fails.
[[nodiscard]] bool prepare_tls_context(SSL_CTX* context);
// The adapter must outlive `ssl`.
std::unique_ptr<TlsAdapter> attach_tls_adapter(SSL* ssl, TlsAdapter::Events& events);

// Returns the suite that the handshake has chosen, or nullptr.
inline const CipherSuite* negotiated_suite(const SSL* ssl) {
  const SSL_CIPHER* const cipher = SSL_get_current_cipher(ssl);
  return cipher == nullptr ? nullptr : CipherSuite::find(SSL_CIPHER_get_protocol_id(cipher));
}

}  // namespace meridian::quic

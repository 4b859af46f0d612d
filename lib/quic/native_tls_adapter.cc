#include "lib/quic/tls_adapter.h"

#if MERIDIAN_OPENSSL_HAS_QUIC_API

#include <openssl/core_dispatch.h>

#include <utility>

#include "lib/base/check.h"
#include "lib/quic/datagram.h"

namespace meridian::quic {
namespace {

class NativeTlsAdapter final : public TlsAdapter {
 public:
  NativeTlsAdapter(SSL* ssl, Events& events) : ssl_(ssl), events_(events) {
    using Function = void (*)();
    static const OSSL_DISPATCH functions[] = {
        {OSSL_FUNC_SSL_QUIC_TLS_CRYPTO_SEND, reinterpret_cast<Function>(on_output)},
        {OSSL_FUNC_SSL_QUIC_TLS_CRYPTO_RECV_RCD, reinterpret_cast<Function>(lend_input)},
        {OSSL_FUNC_SSL_QUIC_TLS_CRYPTO_RELEASE_RCD, reinterpret_cast<Function>(release_input)},
        {OSSL_FUNC_SSL_QUIC_TLS_YIELD_SECRET, reinterpret_cast<Function>(on_secret)},
        {OSSL_FUNC_SSL_QUIC_TLS_GOT_TRANSPORT_PARAMS, reinterpret_cast<Function>(on_parameters)},
        {OSSL_FUNC_SSL_QUIC_TLS_ALERT, reinterpret_cast<Function>(on_alert)},
        {0, nullptr}};
    CHECK(SSL_set_quic_tls_cbs(ssl, functions, this) == 1);
  }

  void provide_input(std::string_view bytes) override { input_.append(bytes); }
  void set_transport_parameters(std::string bytes) override {
    parameters_ = std::move(bytes);
    CHECK(SSL_set_quic_tls_transport_params(ssl_, as_bytes(parameters_), parameters_.size()) == 1);
  }

 private:
  static NativeTlsAdapter& from(void* self) { return *static_cast<NativeTlsAdapter*>(self); }
  static int on_output(SSL*, const unsigned char* bytes, std::size_t size, std::size_t* consumed,
                       void* self) {
    from(self).events_.on_handshake_output(as_text(bytes, size));
    *consumed = size;
    return 1;
  }
  static int lend_input(SSL*, const unsigned char** bytes, std::size_t* size, void* self) {
    std::string& lent = from(self).lent_input_;
    if (lent.empty()) lent.swap(from(self).input_);
    *bytes = as_bytes(lent);
    *size = lent.size();
    return 1;
  }
  static int release_input(SSL*, std::size_t size, void* self) {
    from(self).lent_input_.erase(0, size);
    return 1;
  }
  static int on_secret(SSL*, std::uint32_t level, int writes, const unsigned char* secret, std::size_t size,
                       void* self) {
    if (level < OSSL_RECORD_PROTECTION_LEVEL_HANDSHAKE) return 1;
    from(self).events_.on_secret(level == OSSL_RECORD_PROTECTION_LEVEL_HANDSHAKE
                                     ? NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE
                                     : NGTCP2_ENCRYPTION_LEVEL_1RTT,
                                 writes != 0 ? Direction::kSend : Direction::kReceive, as_text(secret, size));
    // Input that is left from the previous level must not count as encrypted (RFC 9001 section 4.1.3).
    return writes != 0 || from(self).input_.empty() ? 1 : 0;
  }
  static int on_parameters(SSL*, const unsigned char* bytes, std::size_t size, void* self) {
    return from(self).events_.on_transport_parameters(as_text(bytes, size)) ? 1 : 0;
  }
  static int on_alert(SSL*, unsigned char alert, void* self) {
    from(self).events_.on_alert(alert);
    return 1;
  }

  SSL* const ssl_;
  Events& events_;
  std::string input_;
  // OpenSSL keeps pointers into these two.
  std::string lent_input_;
  std::string parameters_;
};

}  // namespace

bool prepare_tls_context(SSL_CTX*) { return true; }

std::unique_ptr<TlsAdapter> attach_tls_adapter(SSL* ssl, TlsAdapter::Events& events) {
  return std::make_unique<NativeTlsAdapter>(ssl, events);
}

}  // namespace meridian::quic

#endif

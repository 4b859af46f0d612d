#include "lib/quic/tls_adapter.h"

#if !MERIDIAN_OPENSSL_HAS_QUIC_API

#include <array>
#include <utility>

#include "lib/base/check.h"
#include "lib/quic/datagram.h"

namespace meridian::quic {
namespace {

// Runs an ordinary TLS handshake. The adapter wraps the client's messages in the TLS records that OpenSSL
// expects. It discards the records that OpenSSL writes, and takes their content from the message callback and
// the secrets from the key log callback.
class RecordTlsAdapter final : public TlsAdapter {
 public:
  RecordTlsAdapter(SSL* ssl, Events& events) : events_(events), input_(BIO_new(BIO_s_mem())) {
    BIO* const output = BIO_new(BIO_s_null());
    CHECK(input_ != nullptr && output != nullptr && SSL_set_ex_data(ssl, slot(), this) == 1);
    SSL_set_bio(ssl, input_, output);
  }

  static bool install_callbacks(SSL_CTX* context) {
    SSL_CTX_set_keylog_callback(context, on_key_log_line);
    SSL_CTX_set_msg_callback(context, on_message);
    return SSL_CTX_add_custom_ext(context, NGTCP2_TLSEXT_QUIC_TRANSPORT_PARAMETERS_V1,
                                  SSL_EXT_CLIENT_HELLO | SSL_EXT_TLS1_3_ENCRYPTED_EXTENSIONS,
                                  write_parameters, nullptr, nullptr, read_parameters, nullptr) == 1;
  }

  void provide_input(std::string_view bytes) override {
    // A client may lower the size limit of records to this (RFC 6066 section 4).
    constexpr std::size_t kContentBytes = 512;
    for (std::size_t at = 0; at < bytes.size(); at += kContentBytes) {
      const std::string record = make_record(bytes.substr(at, kContentBytes));
      CHECK(BIO_write(input_, record.data(), static_cast<int>(record.size())) > 0);
    }
  }
  void set_transport_parameters(std::string bytes) override { parameters_ = std::move(bytes); }

 private:
  static int slot() {
    static const int index = SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
    return index;
  }
  static RecordTlsAdapter& from(const SSL* ssl) {
    return *static_cast<RecordTlsAdapter*>(SSL_get_ex_data(ssl, slot()));
  }

  // RFC 8446 section 5 defines the records.
  std::string make_record(std::string_view content) {
    const auto make_header = [](char type, std::size_t size) {
      return std::string{type, 3, 3, static_cast<char>(size >> 8U), static_cast<char>(size)};
    };
    if (record_key_ == nullptr) return make_header(SSL3_RT_HANDSHAKE, content.size()).append(content);
    const std::string plaintext = std::string(content) + char{SSL3_RT_HANDSHAKE};
    std::string sealed(plaintext.size() + kTagBytes, '\0');
    const std::string header = make_header(SSL3_RT_APPLICATION_DATA, sealed.size());
    std::string nonce = record_iv_;
    std::size_t at = kNonceBytes;
    for (std::uint64_t number = record_number_++; number != 0; number >>= 8U)
      nonce[--at] ^= static_cast<char>(number);
    CHECK(seal(record_key_.get(), as_bytes(nonce), header, plaintext,
               reinterpret_cast<std::uint8_t*>(sealed.data())));
    return header + sealed;
  }

  // A line has a label, the client's random bytes and a secret, both in hexadecimal.
  static void on_key_log_line(const SSL* ssl, const char* text) {
    const std::string_view line = text;
    const std::string_view label = line.substr(0, line.find(' '));
    const bool is_handshake = label.ends_with("_HANDSHAKE_TRAFFIC_SECRET");
    if (!is_handshake && !label.ends_with("_TRAFFIC_SECRET_0")) return;
    std::array<std::uint8_t, EVP_MAX_MD_SIZE> bytes{};
    std::size_t size = 0;
    CHECK(OPENSSL_hexstr2buf_ex(bytes.data(), bytes.size(), &size, text + line.rfind(' ') + 1, '\0') == 1);
    const std::string_view secret = as_text(bytes.data(), size);
    const Direction direction = label.starts_with("CLIENT") ? Direction::kReceive : Direction::kSend;
    RecordTlsAdapter& self = from(ssl);
    const CipherSuite* const suite = negotiated_suite(ssl);
    if (is_handshake && direction == Direction::kReceive && suite != nullptr) {
      self.record_key_ = make_cipher(suite->aead, suite->expand_label(secret, "key", suite->key_bytes()));
      self.record_iv_ = suite->expand_label(secret, "iv", kNonceBytes);
    }
    self.events_.on_secret(is_handshake ? NGTCP2_ENCRYPTION_LEVEL_HANDSHAKE : NGTCP2_ENCRYPTION_LEVEL_1RTT,
                           direction, secret);
  }
  static void on_message(int writes, int, int type, const void* bytes, std::size_t size, SSL* ssl, void*) {
    if (writes == 0) return;
    if (type == SSL3_RT_HANDSHAKE) from(ssl).events_.on_handshake_output(as_text(bytes, size));
    if (type == SSL3_RT_ALERT && size == 2)
      from(ssl).events_.on_alert(static_cast<const std::uint8_t*>(bytes)[1]);
  }
  static int write_parameters(SSL* ssl, unsigned, unsigned, const unsigned char** bytes, std::size_t* size,
                              X509*, std::size_t, int*, void*) {
    *bytes = as_bytes(from(ssl).parameters_);
    *size = from(ssl).parameters_.size();
    return 1;
  }
  static int read_parameters(SSL* ssl, unsigned, unsigned, const unsigned char* bytes, std::size_t size,
                             X509*, std::size_t, int* alert, void*) {
    *alert = SSL_AD_ILLEGAL_PARAMETER;
    return from(ssl).events_.on_transport_parameters(as_text(bytes, size)) ? 1 : 0;
  }

  Events& events_;
  BIO* const input_;  // The SSL object owns it.
  std::string parameters_;
  CipherPtr record_key_;
  std::string record_iv_;
  std::uint64_t record_number_ = 0;
};

}  // namespace

bool prepare_tls_context(SSL_CTX* context) {
  SSL_CTX_clear_options(context, SSL_OP_ENABLE_MIDDLEBOX_COMPAT);
  return RecordTlsAdapter::install_callbacks(context);
}

std::unique_ptr<TlsAdapter> attach_tls_adapter(SSL* ssl, TlsAdapter::Events& events) {
  return std::make_unique<RecordTlsAdapter>(ssl, events);
}

}  // namespace meridian::quic

#endif

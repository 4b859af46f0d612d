#pragma once

#include <openssl/ssl.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/certificates.h"

// Shared code of the TLS files: owners of OpenSSL objects, OpenSSL errors as text, and the settings of both
// sides of TLS.
namespace meridian {

struct SslDeleter {
  void operator()(SSL* ssl) const { SSL_free(ssl); }
  void operator()(SSL_CTX* context) const { SSL_CTX_free(context); }
  void operator()(SSL_SESSION* session) const { SSL_SESSION_free(session); }
};
using SslPtr = std::unique_ptr<SSL, SslDeleter>;
using SslContextPtr = std::unique_ptr<SSL_CTX, SslDeleter>;
using SslSessionPtr = std::unique_ptr<SSL_SESSION, SslDeleter>;

// Takes the first error of this thread's queue in words, and empties the queue.
std::string pop_openssl_error();

// The cause is in this thread's error queue.
Failure tls_failure(std::string what, ErrorSource source = ErrorSource::kOperator);

// Protocols, ciphers, groups and modes. `min_version` is "1.2" or "1.3".
[[nodiscard]] Result<void> set_common_options(SSL_CTX* context, const std::string& min_version);

// A PEM chain and its key.
[[nodiscard]] Result<void> load_certificate(SSL_CTX* context, const std::string& certificate_file,
                                            const std::string& key_file);

// The same with PEM text from memory.
[[nodiscard]] Result<void> load_certificate_pem(SSL_CTX* context, std::string_view certificate_pem,
                                                std::string_view key_pem);

// The time in which every certificate that the context shows is valid. Zeros: it shows none.
ValidityPeriod chain_validity(SSL_CTX* context);

// Trusts authorities given as PEM, beside whatever is trusted already.
[[nodiscard]] Result<void> add_trusted_cas(SSL_CTX* context, std::string_view pem);

// Protocol names as they stand on the wire (RFC 7301 section 3.1).
[[nodiscard]] Result<std::vector<unsigned char>> encode_alpn_list(const std::vector<std::string>& names);

}  // namespace meridian

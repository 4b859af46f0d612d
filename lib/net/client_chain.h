#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "lib/net/x509.h"

// Verification of client certificate chains. OpenSSL keeps only the leaf certificate in a session, so the
// intermediates and the expiry of the result are stored as session application data, which tickets carry.
namespace meridian {

// Verifies the chain, checking every certificate against the store's CRLs if it has any. On success, stores
// the result in the session.
bool verify_client_chain(X509_STORE_CTX* context, SSL_SESSION* session);

// Returns the earliest expiry among the last verified chain's certificates and CRLs, in Unix milliseconds, or
// 0 if no chain was verified.
std::int64_t verification_expiry_ms(SSL_SESSION* session);
// Returns the intermediate certificates of the last verified chain.
std::vector<X509Ptr> verified_intermediates(SSL_SESSION* session);

// OpenSSL verification callback. Always lets the handshake continue; PresentedClientCertificate reports the
// result afterwards.
int client_verify_callback(X509_STORE_CTX* context, void*);
// OpenSSL ticket callback. If the handshake requests a client certificate, resumes only sessions whose
// verification is still valid, because a client that had no certificate may have one now.
SSL_TICKET_RETURN check_session_resumption(SSL* ssl, SSL_SESSION* session, const unsigned char*, std::size_t,
                                           SSL_TICKET_STATUS status, void*);

}  // namespace meridian

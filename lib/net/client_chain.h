#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>
#include <vector>

#include "lib/net/x509.h"

// The verification of the chain that a site's client shows. OpenSSL keeps only the first certificate in a
// session, so a note in the session has the rest of the chain, and the time for which the verdict holds.
// Tickets carry the note.
namespace meridian {

// Verifies, with revocation lists for the whole chain if the store has some. Writes the note if that
// succeeds.
bool verify_client_chain(X509_STORE_CTX* context, SSL_SESSION* session);

// When a certificate of the chain that was verified last, or one of its revocation lists, ends; since the
// Unix epoch. 0: no chain was verified.
std::int64_t verified_until_ms(SSL_SESSION* session);
// That chain without its first certificate.
std::vector<X509Ptr> verified_issuers(SSL_SESSION* session);

// For OpenSSL. The handshake goes on whatever the result is, which ShownCertificate has afterwards.
int client_verify_callback(X509_STORE_CTX* context, void*);
// For OpenSSL. Where the handshake asks for a certificate, only a session whose verdict still holds is
// resumed: a client that had none may have one now.
SSL_TICKET_RETURN check_session_resumption(SSL* ssl, SSL_SESSION* session, const unsigned char*, std::size_t,
                                           SSL_TICKET_STATUS status, void*);

}  // namespace meridian

#pragma once

#include <openssl/ssl.h>

#include <cstddef>

// The functions that OpenSSL calls during the handshakes of servers.
namespace meridian {

// `names`: an std::vector<unsigned char> from alpn_wire_form(). Our order of preference decides; with no name
// in common the handshake ends (RFC 7301 section 3.2), so that bytes of one protocol never reach a server of
// another.
int choose_alpn(SSL* ssl, const unsigned char** chosen, unsigned char* chosen_size,
                const unsigned char* offered, unsigned int offered_size, void* names);

// A client with an untrusted certificate is accepted like one without a certificate: TlsInfo has the result.
// Such a client gets no session ticket, because the result may change, for example when a clock is corrected.
int verify_optional_client_cert(X509_STORE_CTX* context, void*);

// The chain of a session was judged when the session began, and its client shows no certificate again. The
// authorities are compared by the session's context, so only the time is left.
SSL_TICKET_RETURN recheck_ticket_certificate(SSL* ssl, SSL_SESSION* session, const unsigned char*,
                                             std::size_t, SSL_TICKET_STATUS status, void*);

// Accepts every name; saying so makes OpenSSL keep the name in the session.
int accept_server_name(SSL* ssl, int*, void*);

}  // namespace meridian

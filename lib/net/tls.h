#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/net/certificates.h"

struct ssl_st;

namespace meridian {

class EventLoop;
class SocketAddress;
class Stream;

struct TlsServerOptions {
  std::string certificate_file;  // PEM chain
  std::string key_file;
  std::string min_version = "1.2";  // "1.2" or "1.3"
  std::vector<std::string> alpn = {"http/1.1"};
  // PEM; empty: clients show no certificate. Otherwise each must show one that is signed by one of these.
  std::string client_ca_file = {};
  // The certificate and key as PEM text instead of files. With neither, connections are closed until
  // replace() supplies a certificate.
  std::string certificate_pem = {};
  std::string key_pem = {};
  std::string client_ca_pem = {};
  // Also accepts clients without a certificate, or with one that is not trusted; TlsInfo then names no
  // client. So an edge whose certificate is no longer valid can still ask for a new one.
  bool allow_unverified_clients = false;
};

// Certificates and session tickets of one listener, shared by all workers. reload() swaps the certificate for
// new connections without dropping the others. Sessions are resumed by tickets alone (nothing is stored here
// for each client), sealed by keys that all workers share, that survive a reload, and that are replaced by
// the clock. From any thread. OpenSSL stays inside lib/net.
class TlsServerContext {
 public:
  // How long one key encrypts new tickets. For the same time afterwards it still decrypts them.
  static constexpr std::int64_t kTicketKeyLifeMs = 6 * 3'600'000;

  // Errors name the file. A key that needs a passphrase is refused.
  [[nodiscard]] static Result<std::shared_ptr<TlsServerContext>> create(const TlsServerOptions& options,
                                                                        const Clock& clock = system_clock());
  virtual ~TlsServerContext() = default;
  // Reads the files again. On failure the old certificate stays.
  [[nodiscard]] virtual Result<void> reload() = 0;
  // Uses other options for new connections, except `alpn`. On failure the old ones stay. When the client
  // authorities change, earlier sessions are not resumed.
  [[nodiscard]] virtual Result<void> replace_options(const TlsServerOptions& options) = 0;
  // The time in which every certificate of the chain is valid. Zeros: there is no certificate yet.
  virtual ValidityPeriod certificate_validity() = 0;
  // For lib/net: a connection's state, to be freed by the caller. The context must outlive it. Returns
  // nullptr if memory is short, or there is no certificate yet.
  virtual ssl_st* new_connection() = 0;

  // Handshakes on all workers since the context was made.
  struct HandshakeCounters {
    std::atomic<std::uint64_t> full{0}, resumed{0}, failed{0};
  };
  HandshakeCounters& handshake_counters() { return handshakes_; }

 private:
  HandshakeCounters handshakes_;
};

// The server's end of a connection that has just been accepted. Nullptr, with the descriptor closed, without
// memory.
std::unique_ptr<Stream> make_tls_server_stream(EventLoop& loop, int fd, const SocketAddress& peer,
                                               const std::shared_ptr<TlsServerContext>& context);

struct TlsClientOptions {
  bool verify = true;
  std::string ca_file;           // with `ca_pem` and `pin` empty too: the system's
  std::string certificate_file;  // client certificate, optional
  std::string key_file;
  std::vector<std::string> alpn = {"http/1.1"};
  std::string ca_pem = {};  // trusted besides `ca_file`
  // The client certificate in memory instead of files.
  std::string certificate_pem = {};
  std::string key_pem = {};
  // SHA-256 of a certificate, 64 hex digits: a certificate with this digest in the server's chain is trusted
  // like `ca_pem`. Name and validity are still checked.
  std::string pin = {};
  // Without `verify`: the server's certificate must still be within its validity period. Sessions are not
  // resumed, because a resumed handshake has no certificate.
  bool verify_dates = false;
};

// The state that connections to origins share: the trusted authorities, the client certificate, and the
// latest session of each server name, which shortens the next handshake. From any thread.
class TlsClientContext {
 public:
  // Server names whose sessions are kept; the oldest goes first.
  static constexpr std::size_t kMaxSessionNames = 1024;

  [[nodiscard]] static Result<std::shared_ptr<TlsClientContext>> create(const TlsClientOptions& options);
  virtual ~TlsClientContext() = default;
  // Uses other options for new connections, and drops all sessions. On failure the old ones stay.
  [[nodiscard]] virtual Result<void> replace_options(const TlsClientOptions& options) = 0;
  // The time in which every certificate of the chain that it shows is valid. Zeros: it shows none.
  virtual ValidityPeriod certificate_validity() = 0;
  // For lib/net, as TlsServerContext's. `server_name`: a DNS name (sent as SNI, RFC 6066 section 3) or an IP
  // address; the certificate must be valid for it.
  virtual ssl_st* new_connection(const std::string& server_name) = 0;
};

}  // namespace meridian

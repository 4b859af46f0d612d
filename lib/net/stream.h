#pragma once

#include <sys/uio.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/bytes.h"
#include "lib/net/address.h"

namespace meridian {

struct IoResult {
  enum class Kind : std::uint8_t { kOk, kWouldBlock, kEof, kError };
  Kind kind = Kind::kOk;
  std::size_t bytes = 0;
  int error = 0;  // errno, or EPROTO for TLS failures
};

// Receives a stream's readiness events. A handler may destroy its stream during the call.
class StreamHandler {
 public:
  virtual void on_readable() = 0;
  virtual void on_writable() = 0;

 protected:
  ~StreamHandler() = default;
};

class PresentedClientCertificate;

// Callback interface for connections that are rejected before they can carry a request. Called on the
// connection's event loop.
class ConnectionRejectionListener {
 public:
  // Called when a connection is rejected. `reason` is a stable name, such as "tls-unknown-name".
  virtual void on_rejected(std::string_view reason, const SocketAddress& peer) = 0;
  // Called before a TLS handshake is rejected because no site serves its SNI host.
  virtual void on_unknown_tls_host(std::string_view /*host*/) {}
  // Called if a site serves the SNI host, but has no valid certificate for it. The handshake may continue
  // with a certificate that a browser will reject.
  virtual void on_missing_certificate(std::string_view /*host*/) {}

 protected:
  ~ConnectionRejectionListener() = default;
};

struct TlsInfo {
  std::string_view version;  // protocol version, such as "TLSv1.3"
  std::string_view cipher;
  std::string_view alpn;         // negotiated protocol; empty if none
  std::string_view server_name;  // lower-case SNI name; empty if none
  bool resumed = false;
  std::int64_t handshake_us = 0;  // how long the handshake took

  // On a client: the validity period of the server's own certificate, as Unix time.
  std::int64_t server_not_before_ms = 0;
  std::int64_t server_not_after_ms = 0;

  // On a server: true if the client presented a valid certificate from a CA in TlsServerOptions. The
  // following fields describe that certificate.
  bool client_verified = false;
  // Subject common name; empty unless there is exactly one and it is valid UTF-8.
  std::string_view client_name;
  // Client certificate's serial number in lowercase hex, without leading zeros.
  std::string_view client_serial;
  std::int64_t client_until_ms = 0;  // certificate expiry as Unix time

  // The certificate that the client presented, if any, and its verification result. nullptr if the server
  // requested none. Set only on SniTlsContext connections, which leave the other `client_` fields unset.
  const PresentedClientCertificate* client_certificate = nullptr;
};

class EventLoop;
class Resolver;
class Stream;

// An idle connection that belongs to no event loop, so that any thread may take it. Destroying it closes it.
class DetachedStream {
 public:
  virtual ~DetachedStream() = default;
  // Returns the connection as a stream of `loop`, to which `resolver` belongs. Call at most once.
  virtual std::unique_ptr<Stream> attach(EventLoop& loop, Resolver& resolver) = 0;
};

// A non-blocking byte stream on one loop: TCP, TLS over TCP, or an in-memory pair for tests. Readiness is
// level-triggered, and reads and writes never block. A TLS handshake runs internally before the first
// on_readable or on_writable; its failure is reported as kError. Destroying a stream closes it.
class Stream {
 public:
  virtual ~Stream() = default;
  virtual void set_handler(StreamHandler* handler) = 0;
  virtual void set_interest(bool readable, bool writable) = 0;
  // Reads up to `size` bytes. After a short read no more data is available, so reading again would only waste
  // a system call.
  virtual IoResult read(char* to, std::size_t size) = 0;
  // Writes the buffers. After a short write the stream is full, and the next write must begin with the
  // unaccepted bytes, because TLS may have encrypted them already.
  virtual IoResult write(const iovec* parts, int count) = 0;
  // Called before bytes are written to fd() directly, which bypasses write().
  virtual void before_direct_write() {}
  // Returns the minimum size for which write_file() should be used, or SIZE_MAX if it is unsupported.
  virtual std::size_t min_sendfile_bytes() const { return SIZE_MAX; }
  // Writes the buffers in `parts`, then sends `size` bytes of the file at `place` with sendfile(). The kernel
  // sends the file's pages without copying them, so they must never be modified afterwards.
  virtual IoResult write_file(const iovec* parts, int count, const FileLocation& place, std::size_t size);
  // Sends FIN after all written data; a TLS stream sends close_notify first.
  virtual void shutdown_write() = 0;
  // Makes the destructor send RST instead of FIN, so that the peer cannot mistake truncated data for
  // complete.
  virtual void reset_on_close() = 0;
  // Returns the TLS details, or nullptr for plain TCP. The string views are valid as long as the stream.
  virtual const TlsInfo* tls_info() const = 0;
  virtual const SocketAddress& peer_address() const = 0;
  virtual const SocketAddress& local_address() const = 0;
  // Returns the number of written bytes that the peer has not acknowledged, or 0 if unknown. Costs a system
  // call.
  virtual std::size_t unacked_bytes() const { return 0; }
  // Returns true if an idle connection can no longer be reused, because the peer has sent data or
  // disconnected.
  virtual bool is_unfit_for_reuse() const = 0;
  // Returns true if the connection should get no further requests, because its address has left DNS. A pool
  // calls this once for each request, which keeps the answer current; see MovedHostDetector.
  virtual bool should_retire() { return false; }
  // Records a response. Repeated errors may mean that another server has the address now.
  virtual void record_response(bool /*is_error*/) {}
  virtual int fd() const = 0;  // the socket descriptor, or -1 for in-memory streams

  // Returns the lowest RTT that the connection has had, or 0 if it is unknown. Costs a system call.
  virtual std::int64_t min_rtt_us() const;
  // Gives up an idle outgoing connection, or returns nullptr if it cannot move. Destroy the stream before
  // using the result.
  virtual std::unique_ptr<DetachedStream> detach() { return nullptr; }

  // Returns a description of the last kError if errno is not specific enough, as for a TLS failure. Otherwise
  // returns "".
  virtual std::string_view error_detail() const { return {}; }

  // Records that the client uses TLS to a load balancer, which forwards the plaintext on this stream.
  void set_tls_terminated() { is_tls_terminated_ = true; }
  bool is_tls_terminated() const { return is_tls_terminated_; }

 private:
  bool is_tls_terminated_ = false;
};

}  // namespace meridian

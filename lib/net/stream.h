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
  int error = 0;  // errno; for TLS failures EPROTO
};

// Called when a stream is ready. A handler may destroy its stream inside the call.
class StreamHandler {
 public:
  virtual void on_readable() = 0;
  virtual void on_writable() = 0;

 protected:
  ~StreamHandler() = default;
};

class PresentedCertificate;

// Is notified of connections that are closed before they can carry a request. Called on their loop.
class RejectionListener {
 public:
  // `reason`: a stable token, such as "tls-unknown-name".
  virtual void on_rejected(std::string_view reason, const SocketAddress& peer) = 0;

 protected:
  ~RejectionListener() = default;
};

struct TlsInfo {
  std::string_view version;  // "TLSv1.3"
  std::string_view cipher;
  std::string_view alpn;         // "" when none was agreed
  std::string_view server_name;  // SNI, lower case; "" when none
  bool resumed = false;
  std::int64_t handshake_us = 0;  // how long the handshake took
  // On a server: the client sent a valid certificate of the authorities in TlsServerOptions. The fields below
  // are from that certificate.
  bool client_verified = false;
  std::string_view client_name;      // the common name; "" when that is not one UTF-8 text
  std::string_view client_serial;    // hex, small letters, without leading zeros
  std::int64_t client_until_ms = 0;  // expiry, since the Unix epoch
  // On a server of SniContext, in place of the fields above: the client's answer to the request for a
  // certificate. Null if the client was not asked.
  const PresentedCertificate* client_certificate = nullptr;
};

// A non-blocking byte stream on one loop: TCP, TLS over TCP, or a pair in memory for tests. Readiness is
// level-triggered; read and write move what they can now and never wait. A TLS handshake happens inside,
// before the first on_readable or on_writable; its failure shows as kError. Destroying a stream closes it.
class Stream {
 public:
  virtual ~Stream() = default;
  virtual void set_handler(StreamHandler* handler) = 0;
  virtual void set_interest(bool readable, bool writable) = 0;
  // If this returns fewer bytes than requested, no more are available now, and another read only costs a
  // system call.
  virtual IoResult read(char* to, std::size_t size) = 0;
  // If this accepts fewer bytes than offered, it accepts no more now. The next write must begin with the
  // bytes that were not accepted, because TLS may have encrypted them already.
  virtual IoResult write(const iovec* parts, int count) = 0;
  // From this size on a part of a file is to be written by write_file(); SIZE_MAX: that does not work.
  virtual std::size_t min_sendfile_bytes() const { return SIZE_MAX; }
  // Writes the parts, followed by `size` bytes of a file, which are not copied. The file's pages must never
  // be written again.
  virtual IoResult write_file(const iovec* parts, int count, const FileLocation& place, std::size_t size);
  // Sends FIN after everything that was written; with TLS, close_notify and FIN.
  virtual void shutdown_write() = 0;
  // Makes the destructor send RST instead of FIN, so that the peer cannot take the received data for
  // complete.
  virtual void reset_on_close() = 0;
  // Nullptr for plain TCP; views live as long as the stream.
  virtual const TlsInfo* tls() const = 0;
  virtual const SocketAddress& peer() const = 0;
  virtual const SocketAddress& local() const = 0;
  // Bytes that were written and that the peer's system has not confirmed; 0 where that is not known. For
  // rare questions: it costs a system call.
  virtual std::size_t unacked_bytes() const { return 0; }
  // True when the peer of an idle connection has sent data or disconnected, so that the connection can no
  // longer be used.
  virtual bool stale() const = 0;
  virtual int fd() const = 0;  // -1 in memory
  // A description of the last kError if errno is not specific enough, as for a TLS failure. Otherwise empty.
  virtual std::string_view error_detail() const { return {}; }
};

}  // namespace meridian

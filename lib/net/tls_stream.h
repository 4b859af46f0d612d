#pragma once

#include <memory>
#include <string>

#include "lib/net/event_loop.h"
#include "lib/net/lifeline.h"
#include "lib/net/openssl.h"
#include "lib/net/tcp_stream.h"
#include "lib/net/tls.h"

namespace meridian {

class SniHandshake;

// TLS on a TCP socket, either side; OpenSSL reads and writes the socket itself. On its loop's thread. The
// owner may destroy the stream in a callback.
//
// OpenSSL holds bytes of its own (a record that is not wholly read, or read ahead), which the descriptor does
// not show. The stream then calls its handler again by itself, so that readiness is level-triggered as for
// TCP.
class TlsStream final : public Stream, private FdHandler {
 public:
  // Takes `fd` and `ssl`, whose side is set; `context` is what `ssl` came from.
  TlsStream(EventLoop& loop, int fd, const SocketAddress& peer, SslPtr ssl,
            std::shared_ptr<const void> context);
  ~TlsStream() override;

  // Counts how the handshake ends; `handshakes` belongs to the context.
  void set_handshake_counters(TlsServerContext::HandshakeCounters& handshakes) { handshakes_ = &handshakes; }
  // For a connection of SniContext: `handshake` chooses what the client gets, and may make it wait.
  void set_sni_handshake(std::unique_ptr<SniHandshake> handshake);
  // Begins the handshake now instead of when the peer has spoken: for the client's side.
  void start() { continue_handshake(); }
  bool is_handshake_done() const { return phase_ == Phase::kOpen; }

  void set_handler(StreamHandler* handler) override { handler_ = handler; }
  void set_interest(bool readable, bool writable) override;
  IoResult read(char* to, std::size_t size) override;
  IoResult write(const iovec* parts, int count) override;
  void shutdown_write() override;
  void reset_on_close() override { socket_.reset_on_close(); }
  std::size_t unacked_bytes() const override { return socket_.unacked_bytes(); }
  const TlsInfo* tls() const override;
  const SocketAddress& peer() const override { return socket_.peer(); }
  const SocketAddress& local() const override { return socket_.local(); }
  bool stale() const override;
  int fd() const override { return socket_.fd(); }
  std::string_view error_detail() const override { return failure_; }

 private:
  enum class Phase : std::uint8_t { kHandshake, kOpen, kFailed };
  // The result of a call to OpenSSL that transferred nothing.
  IoResult handle_ssl_error(int result, bool writing);
  void fail_with(int error, std::string message);
  void on_fd_ready(bool readable, bool writable) override;
  void continue_handshake();
  void check_client_disconnect();
  void notify_handler(bool readable, bool writable);
  void update_poll_interest();
  void send_close_notify();
  bool has_pending_read() const;
  void fill_tls_info() const;

  const std::shared_ptr<const void> context_;
  TlsServerContext::HandshakeCounters* handshakes_ = nullptr;
  TcpSocket socket_;
  std::unique_ptr<SniHandshake> sni_;
  SslPtr ssl_;
  EventLoop& loop_;
  FdWatch watch_;
  DeferredCall deferred_notify_;
  StreamHandler* handler_ = nullptr;
  DestructionGuard lifeline_;
  Phase phase_ = Phase::kHandshake;
  // The state of a handshake that waits for a certificate. kDeaf: the client has sent more meanwhile, so that
  // the socket stays readable.
  enum class Waiting : std::uint8_t { kNo, kYes, kNotPolling } waiting_ = Waiting::kNo;
  bool want_read_ = false;
  bool want_write_ = false;
  bool read_needs_writable_ = false;  // OpenSSL must write before it can read on, and the other way round
  bool write_needs_readable_ = false;
  bool starved_ = false;      // OpenSSL holds less than a record
  bool ended_ = false;        // close_notify came
  bool ending_ = false;       // our close_notify is to be sent, then FIN
  bool write_ended_ = false;  // FIN has been sent, or the peer accepts no more
  int error_ = 0;
  const std::int64_t began_us_ = loop_.now_us();
  std::size_t record_bytes_ = 0;  // of a record that is encrypted and not wholly sent; 0: there is none
  std::string failure_;
  mutable TlsInfo info_;
  mutable std::string server_name_;
  mutable std::string client_name_;
  mutable std::string client_serial_;
};

}  // namespace meridian

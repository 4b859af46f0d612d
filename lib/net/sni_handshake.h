#pragma once

#include <openssl/ssl.h>

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "lib/net/sni_context.h"

namespace meridian {

// The decisions in the handshake of one connection of an SniContext: which certificates the client is
// offered, whether it waits for one, whether it is asked for its own, and which sessions it may resume. Owned
// by the stream, on its loop.
class SniHandshake {
 public:
  // All arguments outlive it.
  SniHandshake(EventLoop& loop, SniContext& context, const SocketAddress& peer, RefusalWatcher& watcher);
  ~SniHandshake();
  SniHandshake(const SniHandshake&) = delete;
  SniHandshake& operator=(const SniHandshake&) = delete;

  // Sets the callbacks by which OpenSSL asks the handshakes of a context's connections.
  static void install(SSL_CTX* context);
  // `go_on` continues a handshake that has waited, and may destroy this object.
  void attach(SSL* ssl, std::function<void()> go_on);
  // Call this when the waiting handshake continues, or never will.
  void end_wait();
  // The handshake has succeeded.
  void finish();

  // The client is an authority that validates a host (RFC 8737). The connection carries nothing.
  bool is_challenge() const { return is_challenge_; }
  const ShownCertificate* shown() const { return shown_.get(); }

 private:
  struct Waiting;
  static SniHandshake& of(SSL* ssl);
  int on_hello(int& alert);
  bool take_challenge(const std::string& host);
  bool choose_for(const SniOffer& offer, const std::string& host);
  bool choose_default(const SniOffer& offer, bool names_host);
  bool choose_among(CertificateIndex::Certificates candidates);
  CertificateStore::Wait begin_wait(const std::string& host);
  void bind_session(std::string_view settings, const std::string& host);
  int refuse(std::string_view reason, int& alert);

  EventLoop& loop_;
  SniContext& context_;
  const SocketAddress& peer_;
  RefusalWatcher& watcher_;
  SSL* ssl_ = nullptr;
  std::function<void()> go_on_;
  CertificateIndex::Certificates chosen_;  // one for each type of key
  std::shared_ptr<const ClientAuthority> client_authority_;
  std::unique_ptr<ShownCertificate> shown_;
  std::shared_ptr<Waiting> waiting_;
  bool has_waited_ = false;
  bool is_challenge_ = false;
};

}  // namespace meridian

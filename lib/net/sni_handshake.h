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
  SniHandshake(EventLoop& loop, SniContext& context, const SocketAddress& peer, RejectionListener& watcher);
  ~SniHandshake();
  SniHandshake(const SniHandshake&) = delete;
  SniHandshake& operator=(const SniHandshake&) = delete;

  // Sets the callbacks by which OpenSSL asks the handshakes of a context's connections.
  static void install_callbacks(SSL_CTX* context);
  // `go_on` continues a handshake that has waited, and may destroy this object.
  void attach(SSL* ssl, std::function<void()> go_on);
  // Call this when the waiting handshake continues, or never will.
  void end_certificate_wait();
  // The handshake has succeeded.
  void finish();

  // The client is an authority that validates a host (RFC 8737). The connection carries nothing.
  bool is_acme_challenge() const { return is_acme_challenge_; }
  const PresentedCertificate* client_certificate() const { return client_certificate_.get(); }

 private:
  struct CertificateWait;
  static SniHandshake& from_ssl(SSL* ssl);
  int on_client_hello(int& alert);
  bool accept_acme_challenge(const std::string& host);
  bool select_host_certificates(const SniSettings& offer, const std::string& host);
  bool select_default_certificate(const SniSettings& offer, bool names_host);
  bool select_certificates(CertificateIndex::Certificates candidates);
  CertificateStore::WaitResult begin_certificate_wait(const std::string& host);
  void set_session_context(std::string_view settings, const std::string& host);
  int reject_handshake(std::string_view reason, int& alert);

  EventLoop& loop_;
  SniContext& context_;
  const SocketAddress& peer_;
  RejectionListener& watcher_;
  SSL* ssl_ = nullptr;
  std::function<void()> resume_;
  CertificateIndex::Certificates chosen_;  // one for each type of key
  std::shared_ptr<const ClientCaStore> client_authority_;
  std::unique_ptr<PresentedCertificate> client_certificate_;
  std::shared_ptr<CertificateWait> waiting_;
  bool has_waited_ = false;
  bool is_acme_challenge_ = false;
};

}  // namespace meridian

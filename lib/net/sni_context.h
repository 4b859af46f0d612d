#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/certificate_index.h"
#include "lib/net/certificate_store.h"
#include "lib/net/client_authority.h"
#include "lib/net/event_loop.h"
#include "lib/net/stream.h"
#include "lib/net/tls.h"

struct ssl_ctx_st;

namespace meridian {

// The TLS settings that a listener offers under one configuration. Immutable.
struct SniSettings {
  // The handshake settings of a host's site.
  struct Host {
    std::shared_ptr<const ClientCaStore> client_authority;  // nullptr: clients are not asked for certificates
  };
  // `host`: in lower case; "" for a client that names none. Returns nullopt if no site has the host. Any
  // thread.
  std::function<std::optional<Host>(std::string_view host)> find_host;
  std::shared_ptr<const CertificateIndex> files;  // never nullptr
  bool has_default = false;      // the first file is for all hosts that have no other certificate
  bool serves_any_name = false;  // also for hosts that no site has
  // Host names of load balancers in front of the listener, which health checkers send. Unless a site has such
  // a name, it is treated like a handshake without SNI.
  std::vector<std::string> balancer_names;
};

// The TLS of a listener for clients, shared by all workers: the host that a client names (SNI, RFC 6066)
// chooses the certificate, and whether the client is asked for one. From any thread.
class SniContext : public std::enable_shared_from_this<SniContext> {
 public:
  struct Options {
    std::string min_version = "1.2";  // "1.2" or "1.3"
    std::vector<std::string> alpn = {"http/1.1"};
    bool operator==(const Options&) const = default;
  };
  // Tells operators of a certificate that was found broken; any thread.
  using Say = std::function<void(const std::string&)>;

  // Call use() before the first client comes.
  [[nodiscard]] static Result<std::shared_ptr<SniContext>> create(const Options& options,
                                                                  std::shared_ptr<CertificateStore> store,
                                                                  Say say);
  ~SniContext();
  SniContext(const SniContext&) = delete;
  SniContext& operator=(const SniContext&) = delete;

  const Options& options() const { return options_; }
  // For the handshakes that begin from now on.
  void set_settings(std::shared_ptr<const SniSettings> offer);
  std::shared_ptr<const SniSettings> current_settings() const;
  const TlsServerContext::HandshakeCounters& handshake_counters() const { return handshakes_; }

  // The server's end of a connection that has just been accepted. Nullptr, with the descriptor closed,
  // without memory. `watcher` outlives the stream.
  std::unique_ptr<Stream> accept(EventLoop& loop, int fd, const SocketAddress& peer,
                                 RejectionListener& watcher);

 private:
  friend class SniHandshake;
  SniContext(Options options, std::shared_ptr<CertificateStore> store, Say say);

  const Options options_;
  const std::shared_ptr<CertificateStore> store_;
  const Say say_;
  std::vector<unsigned char> alpn_;
  ssl_ctx_st* context_ = nullptr;
  TlsServerContext::HandshakeCounters handshakes_;
  // Guards the offer in force. Held while a pointer is copied.
  mutable Mutex mutex_;
  std::shared_ptr<const SniSettings> settings_ GUARDED_BY(mutex_);
};

}  // namespace meridian

#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/mutex.h"

namespace meridian {

class CertificateIndex;
class EventLoop;
class ServerCertificate;
class SessionTicketKeys;

// The state that all TLS listeners for clients share: the certificates that the edge obtains by itself
// (managed ones), the certificates of running challenges, and the secret of session tickets. From any thread.
// Host names are in lower case and have no dot at the end.
class CertificateStore {
 public:
  // Handshakes that may wait for certificates at one time, and for how long each may.
  static constexpr std::size_t kMaxWaiting = 1024;
  static constexpr std::int64_t kMaxWaitMs = 30'000;

  explicit CertificateStore(const Clock& clock = system_clock());
  ~CertificateStore();
  CertificateStore(const CertificateStore&) = delete;
  CertificateStore& operator=(const CertificateStore&) = delete;

  // `name`: a host, or "*.example.test" for the hosts one label below. Replaces an earlier certificate for
  // new connections. The texts are parsed at the first handshake that needs them.
  void put_certificate(const std::string& name, std::string chain_pem, std::string key_pem);
  void remove_certificate(const std::string& name);
  // Whether a certificate file of some listener is valid for the host (or for "*.example.test" as a whole),
  // by the configuration in force.
  bool has_file_certificate_for(std::string_view host) const;

  // TLS-ALPN-01 (RFC 8737): only a client that offers the protocol acme-tls/1 gets this certificate, and the
  // connection ends with the handshake.
  void put_challenge(const std::string& host, std::string certificate_pem, std::string key_pem);
  void remove_challenge(const std::string& host);

  // Certificates on demand. The hook is called on a worker's thread, without a lock, for a host that some
  // site has (a wildcard or "*" counts) and no certificate covers; it must not block. The hook returns false
  // to refuse at once. After true, handshakes for that host wait until put() brings a certificate for it,
  // until give_up(), or for kMostWaitMs. While one waits, further handshakes for the host join it without
  // another call.
  using OnDemandHook = std::function<bool(const std::string& host)>;
  void set_on_demand_hook(OnDemandHook demand);
  // No certificate will come for now: the handshakes that wait for the host continue without one.
  void release_waiting_handshakes(const std::string& host);

  // Edges with the same secret resume each other's sessions. At least 32 random bytes, in any encoding.
  // Empty: this process uses random keys.
  void set_ticket_secret(std::string secret);

  // Sets the files of the configuration in force. `ticket_secret`, unless empty, overrides the secret of
  // set_ticket_secret().
  void set_certificate_files(std::vector<std::shared_ptr<const CertificateIndex>> files,
                             std::string ticket_secret);

  // The rest is for handshakes. Returns nullptr if there is none.
  std::shared_ptr<ServerCertificate> managed_certificate(const std::string& host) const;
  // For clients that name no host.
  std::shared_ptr<ServerCertificate> any_managed_certificate() const;
  std::shared_ptr<ServerCertificate> challenge_certificate(const std::string& host) const;
  SessionTicketKeys& ticket_keys() const { return *ticket_keys_; }
  const Clock& clock() const { return clock_; }

  // A handshake that waits for a certificate. `wake` is posted to the loop, which outlives the wait.
  struct WaitingHandshake {
    EventLoop* loop = nullptr;
    std::function<void()> wake;
  };
  enum class WaitResult : std::uint8_t { kBegun, kRefused, kTooMany };
  // Call end_wait() after kBegun, whether the waiter was woken or not.
  WaitResult begin_wait(const std::string& host, const WaitingHandshake& waiter);
  void end_wait(const std::string& host, const WaitingHandshake& waiter);

 private:
  using Certificates = std::map<std::string, std::shared_ptr<ServerCertificate>, std::less<>>;
  std::shared_ptr<ServerCertificate> find_managed(const std::string& host) const REQUIRES(mutex_);
  void wake_waiters(const std::string& name) REQUIRES(mutex_);
  void apply_ticket_secret() REQUIRES(mutex_);

  const Clock& clock_;
  const std::unique_ptr<SessionTicketKeys> ticket_keys_;
  // Guards all below. Held while a map is read or changed; a loop's lock for posted work and the lock of the
  // ticket keys are taken inside it.
  mutable Mutex mutex_;
  Certificates managed_ GUARDED_BY(mutex_);
  Certificates challenges_ GUARDED_BY(mutex_);
  std::vector<std::shared_ptr<const CertificateIndex>> files_ GUARDED_BY(mutex_);
  std::multimap<std::string, const WaitingHandshake*> waiting_ GUARDED_BY(mutex_);
  OnDemandHook on_demand_hook_ GUARDED_BY(mutex_);
  std::string fleet_secret_ GUARDED_BY(mutex_);
  std::string own_secret_ GUARDED_BY(mutex_);
};

}  // namespace meridian

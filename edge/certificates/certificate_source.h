#pragma once

#include <functional>
#include <memory>
#include <string>

#include "edge/certificates/certificate_folder.h"
#include "edge/certificates/held_certificates.h"
#include "lib/net/connect.h"

namespace meridian::edge {

// Where the managed certificates of an edge come from: its own orders, or those of the fleet's leader. On one
// loop.
class CertificateSource {
 public:
  // All of it outlives the source.
  struct Parts {
    EventLoop& loop;
    Resolver& resolver;
    CertificateFolder& folder;
    ManagedCertificates& held;
    std::function<void(const std::string&)> say;
  };
  // How often a process asks whether another one has released the folder.
  static constexpr std::int64_t kLockPollMs = 200;

  virtual ~CertificateSource() = default;
  // `settings`: nullptr: the configuration has no `acme`. `prefers_tls`: no listener speaks plain HTTP.
  virtual void apply_settings(std::shared_ptr<const acme::Settings> settings, bool prefers_tls) = 0;
  // Orders a certificate for a host that the app has allowed. Calls `refused`, perhaps inside, if none will
  // come.
  virtual void order_on_demand(const std::string& host, std::function<void()> refused) = 0;
  // Another process takes over the folder.
  virtual void release_folder() = 0;
};

}  // namespace meridian::edge

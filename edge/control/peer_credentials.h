#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/base/mutex.h"
#include "lib/base/result.h"
#include "lib/net/stream.h"
#include "lib/net/tls.h"

namespace meridian::edge {

// The mutual authentication of the edges of one cluster. Each edge shows the certificate that the control
// plane issued, and accepts a certificate that is currently in the record of an edge. Updated by the control
// thread; used on any thread.
class PeerCredentials final : public ControlSubscriber {
 public:
  // Before use() is called, no certificate is accepted or shown.
  [[nodiscard]] static Result<std::shared_ptr<PeerCredentials>> create();

  // For the listener that accepts other edges: always the same object, which switches to new certificates.
  const std::shared_ptr<TlsServerContext>& server_tls() const { return server_; }
  // For the admin listener: the same certificate, for clients that show none.
  const std::shared_ptr<TlsServerContext>& admin_tls() const { return admin_; }
  // For connections to other edges. A new certificate brings a new object, so that connections opened with
  // the previous certificate do not outlive it.
  std::shared_ptr<TlsClientContext> client_tls() const EXCLUDES(mutex_);
  // Whether a client's certificate belongs to an edge. An edge that was removed or revoked is refused at
  // once, even on existing connections.
  bool is_edge_certificate(const TlsInfo& tls_info, std::int64_t wall_ms) const EXCLUDES(mutex_);

  // `identity`: key and certificate, signed by one of `authorities`; both PEM. Returns true if client() has
  // changed.
  [[nodiscard]] Result<bool> set_identity(const std::string& identity, const std::string& authorities);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  using Serials = std::map<std::string, std::vector<std::string>, std::less<>>;  // by edge
  PeerCredentials() = default;
  static void apply_edge_record(const wire::Json& json, Serials& to);

  std::shared_ptr<TlsServerContext> server_;
  std::shared_ptr<TlsServerContext> admin_;
  std::string identity_;  // that is shown
  // Guards the certificates that belong to edges now, and the own one. Held for a lookup by name, once for
  // each request of another edge.
  mutable Mutex mutex_;
  std::shared_ptr<TlsClientContext> client_ GUARDED_BY(mutex_);
  Serials serials_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/check/check.h"
#include "lib/base/result.h"
#include "lib/http/endpoints/client.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/socket/connect.h"
#include "lib/nodes/control_node_addresses.h"
#include "lib/wire/fleet_join.h"
#include "lib/wire/join.h"

namespace meridian::edge {

// Paths of an edge's identity files, which only their owner can read:
// - identity.pem holds the private key, certificate and chain. They share one file so that they always match.
// - authority.pem holds the cluster CAs that the edge trusts.
// - joining.key holds the key for joining. Every attempt reuses it, because a join token is valid for one key
//   only.
struct IdentityPaths {
  explicit IdentityPaths(const std::string& folder)
      : identity((folder + "/").append(config::kIdentityFile)),
        ca_bundle(folder + "/authority.pem"),
        joining(folder + "/joining.key") {}
  std::string identity, ca_bundle, joining;
};

// This edge's TLS identity towards the control plane and other edges: a private key that never leaves its
// directory, and a certificate from the cluster CA. The edge joins with its join token if it has no valid
// certificate, and renews automatically after two thirds of the certificate's lifetime. Runs on the control
// thread's event loop, including blocking file writes.
class EdgeIdentity {
 public:
  struct Options {
    std::shared_ptr<const ControlNodeAddresses> nodes;
    std::string folder;
    std::string ca_file;     // CAs trusted in addition to the cluster CAs; may be empty
    std::string token_file;  // file with the join token on line 1; may be empty once the edge has joined
    std::optional<wire::EdgeDeclaration> declaration = {};  // needed to join with a reusable token
  };
  struct Callbacks {
    // Called when the certificate presented to the control nodes changes: after a join, a renewal, or a clock
    // correction.
    std::function<void()> changed;
    // Called when peer_identity_pem() or trusted_cas_pem() have changed.
    std::function<void()> peer_identity_changed;
    // Called with an error message when a join or renewal fails. The request is retried automatically.
    std::function<void(const std::string&)> on_error;
  };
  static constexpr std::int64_t kMinPauseMs = 1000;
  static constexpr std::int64_t kMaxPauseMs = 30'000;
  // An edge that declares itself may be waiting for a region or a name, and should join soon after that.
  static constexpr std::int64_t kMaxDeclaringPauseMs = 4000;
  static constexpr std::int64_t kUsedTokenPauseMs = 60'000;

  // Loads the identity files. An error requires operator action.
  [[nodiscard]] static Result<std::unique_ptr<EdgeIdentity>> load_from_disk(EventLoop& loop,
                                                                            Resolver& resolver,
                                                                            Options options,
                                                                            Callbacks listener);

  // Starts joining, if necessary, and schedules renewals. Never calls the listener synchronously.
  void start();

  // Returns true if the edge has a valid certificate.
  bool has_joined() const { return !name_.empty() && expires_at_ms_ > loop_.wall_ms(); }
  // The certificate's common name; "" before the edge has joined.
  const std::string& name() const { return name_; }
  // Returns the TLS context for control plane connections. The object stays the same and is updated with new
  // certificates.
  const std::shared_ptr<TlsClientContext>& tls() const { return tls_; }
  // Returns the PEM key and certificate presented to other edges, or "" before the edge has joined. After a
  // renewal, the old certificate stays in use for a while, until the other edges have learned of the new
  // certificate.
  const std::string& peer_identity_pem() const { return peer_identity_pem_; }
  // Returns the PEM certificates of the CAs that sign edge certificates.
  const std::string& trusted_cas_pem() const { return trusted_cas_pem_; }
  // Stores and trusts a new set of cluster CAs received from the event stream.
  [[nodiscard]] Result<void> set_trusted_cas(const std::string& ca_bundle_pem);
  // Call when a control node has rejected the edge's certificate, or the edge has rejected the node's. Tries
  // to join again with the join token, in case the edge was revoked or moved to another cluster. Keeps the
  // old identity until that succeeds, because the node may merely be lagging.
  void on_certificate_rejected();

 private:
  EdgeIdentity(EventLoop& loop, Resolver& resolver, Options options, Callbacks listener);
  [[nodiscard]] Result<void> load_files();
  [[nodiscard]] Result<void> update_tls_context();
  [[nodiscard]] Result<std::string> load_or_create_private_key();
  std::string join_token() const;
  void arm_timer(std::int64_t pause_ms);
  void on_timer();
  [[nodiscard]] Result<void> request_certificate(bool renews);
  // Handles the response to a join or renewal request. `token` is the join token that was sent, or "" for a
  // renewal.
  void on_response(const std::string& token, const std::string& key, const http::ClientResponse& response);
  [[nodiscard]] Result<void> install_certificate(const std::string& key, const wire::JoinResponse& answer,
                                                 bool renews);
  void report_error_and_retry(const std::string& message);
  void report_certificate_expiry();
  std::int64_t ms_until_renewal() const;
  std::int64_t ms_until_peer_cert_rollover() const;

  EventLoop& loop_;
  Resolver& resolver_;
  const Options options_;
  const Callbacks listener_;
  const IdentityPaths paths_;
  std::shared_ptr<TlsClientContext> tls_;
  std::string identity_;         // content of identity.pem
  std::string trusted_cas_pem_;  // trusted CA certificates in PEM
  std::string peer_identity_pem_;
  // Time at which the edge starts presenting its renewed certificate to other edges.
  std::int64_t peer_rollover_ms_ = 0;
  std::string used_token_;    // the join token that obtained the certificate, if this process knows it
  std::int64_t used_ms_ = 0;  // time at which `used_token_` was last tried
  std::string pin_;           // CA fingerprint from the join token in use
  std::string name_;
  std::int64_t obtained_at_ms_ = 0;  // when the certificate was obtained
  std::int64_t expires_at_ms_ = 0;
  // Result of has_joined() at the last check. When the result changes, the certificate is added to or removed
  // from the TLS context.
  bool was_joined_ = false;
  bool is_refused_ = false;
  bool has_reported_expiry_ = false;
  std::string reported_error_;
  std::size_t next_server_ = 0;
  std::size_t failures_ = 0;  // consecutive failures
  std::unique_ptr<http::HttpClient> client_;
  std::unique_ptr<AsyncOperation> operation_;
  Timer timer_;
};

}  // namespace meridian::edge

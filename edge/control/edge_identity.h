#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/check.h"
#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/wire/join.h"

namespace meridian::edge {

// The files of an edge's identity, in its own folder and readable only by their owner:
//   identity.pem   its private key, its certificate and the chain: one file, so that key and certificate
//                  always belong together
//   authority.pem  the authorities of the cluster that the edge trusts
//   joining.key    the key that the edge is joining with. Every attempt uses the same one, because a join
//                  token is valid for one key only
struct IdentityPaths {
  explicit IdentityPaths(const std::string& folder)
      : identity((folder + "/").append(config::kIdentityFile)),
        authority(folder + "/authority.pem"),
        joining(folder + "/joining.key") {}
  std::string identity, authority, joining;
};

// The identity of this edge towards its control plane and other edges: a private key that never leaves its
// folder, and a certificate of the cluster's authority. The edge joins with its join token if it has no valid
// certificate, and renews the certificate after two thirds of its lifetime, without an operator. Everything
// runs on the control thread's loop, including blocking writes to the folder.
class EdgeIdentity {
 public:
  struct Options {
    std::vector<std::string> servers;  // https://host:port, of the control plane's nodes
    std::string folder;
    std::string ca_file;     // trusted besides the cluster's authorities; may be empty
    std::string token_file;  // has the join token in line 1; may be empty once the edge has joined
  };
  struct Callbacks {
    // Called when the certificate for the nodes has changed: the edge has joined or renewed it, or a wrong
    // clock has been corrected.
    std::function<void()> changed;
    // Called when shown() or authorities() have changed.
    std::function<void()> peer_identity_changed;
    // Called with a description of a failure. The operation is repeated automatically.
    std::function<void(const std::string&)> on_error;
  };
  static constexpr std::int64_t kMinPauseMs = 1000;
  static constexpr std::int64_t kMaxPauseMs = 30'000;
  static constexpr std::int64_t kUsedTokenPauseMs = 60'000;

  // Reads the folder. An operator has to correct the cause of an error.
  [[nodiscard]] static Result<std::unique_ptr<EdgeIdentity>> open(EventLoop& loop, Resolver& resolver,
                                                                  Options options, Callbacks listener);

  // Joins if necessary, and renews the certificate in time. Calls the listener, never inside this call.
  void start();

  // Whether the edge has a valid certificate.
  bool has_joined() const { return !name_.empty() && until_ms_ > loop_.wall_ms(); }
  const std::string& name() const { return name_; }  // from the certificate; "" before the edge has joined
  // For connections to the control plane: always the same object, which switches to new certificates by
  // itself.
  const std::shared_ptr<TlsClientContext>& tls() const { return tls_; }
  // The key and certificate for other edges, PEM; "" before the edge has joined. After a renewal the previous
  // certificate stays in use for some time, because the other edges must first learn of the new one, each
  // from its own node.
  const std::string& peer_identity_pem() const { return peer_identity_pem_; }
  // The authorities that sign the certificates of edges; PEM.
  const std::string& trusted_cas_pem() const { return trusted_cas_pem_; }
  // Call this when the stream has sent a new set of authorities.
  [[nodiscard]] Result<void> set_trusted_cas(const std::string& authorities);
  // Call this when a node has refused the edge's certificate, or the edge has refused the node's. The node
  // may lag behind. Or the edge was revoked, or belongs to another cluster now, and an operator may have
  // replaced the join token. The edge tries that token, and keeps its old identity until the new token has
  // worked.
  void on_certificate_rejected();

 private:
  EdgeIdentity(EventLoop& loop, Resolver& resolver, Options options, Callbacks listener);
  [[nodiscard]] Result<void> load_files();
  [[nodiscard]] Result<void> update_tls_context();
  [[nodiscard]] Result<std::string> joining_key();
  std::string join_token() const;
  void arm_timer(std::int64_t pause_ms);
  void on_timer();
  [[nodiscard]] Result<void> request_certificate(bool renews);
  // `token`: the token of the request; "" for a renewal.
  void on_response(const std::string& token, const std::string& key, const http::ClientResponse& response);
  [[nodiscard]] Result<void> install_certificate(const std::string& key, const wire::JoinResponse& answer,
                                                 bool renews);
  void report_and_retry(const std::string& message);
  void report_expiry();
  std::int64_t renew_in_ms() const;
  std::int64_t peer_rollover_in_ms() const;

  EventLoop& loop_;
  Resolver& resolver_;
  const Options options_;
  const Callbacks listener_;
  const IdentityPaths paths_;
  std::shared_ptr<TlsClientContext> tls_;
  std::string identity_;         // as in the file
  std::string trusted_cas_pem_;  // PEM
  std::string peer_identity_pem_;
  std::int64_t peer_rollover_ms_ = 0;  // when shown_ becomes identity_
  std::string used_token_;  // the token that the certificate was obtained with, as far as this process knows
  std::int64_t used_ms_ = 0;  // when it was tried last
  std::string pin_;           // of the token that is to be used
  std::string name_;
  std::int64_t since_ms_ = 0;  // when the certificate was obtained
  std::int64_t until_ms_ = 0;
  bool was_joined_ = false;  // result of the last check: whether nodes are shown the certificate
  bool is_refused_ = false;
  bool has_reported_expiry_ = false;
  std::string reported_error_;
  std::size_t next_server_ = 0;
  std::size_t failures_ = 0;  // in a row
  std::unique_ptr<http::Client> client_;
  std::unique_ptr<Operation> operation_;
  Timer timer_;
};

}  // namespace meridian::edge

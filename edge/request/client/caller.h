#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/fill/asker.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/client_trust.h"
#include "edge/request/request_facts.h"
#include "edge/telemetry/trace.h"
#include "lib/http/reuse.h"
#include "lib/wire/hop.h"

namespace meridian::edge {

// The sender of a request, and the client behind it. The sender is a client, a trusted proxy that names its
// client, or another edge that passes on what the first edge saw (docs/peers.md).
class RequestSender {
 public:
  RequestSender(LoopContext& context, const RequestState& request_state)
      : context_(context), request_state_(request_state) {}

  // The other edge that asks; nullptr: a client does.
  const wire::PeerRequestHeader* peer_edge() const { return peer_edge_ ? &*peer_edge_ : nullptr; }
  // Whether that edge asks because it cannot reach the origin.
  bool is_relayed() const { return peer_edge_ && peer_edge_->relay != wire::PeerRelayMode::kNone; }
  void set_peer_edge(wire::PeerRequestHeader edge);

  // The client's address: its connection's, or the one that trusted proxies in front of this CDN report. Not
  // valid if the address is unknown; no network contains such an address.
  SocketAddress client() const;
  // For logs only: falls back to the proxy's address if the client's is unknown.
  std::string client_address() const;
  // The location of that client.
  const geo::Place& client_location() const { return context_.client_locations().find(client()); }
  // The address that connected to this CDN (to this edge, or to the edge that asks). This may be the client's
  // proxy.
  std::string direct_client() const;
  // Whether that address is a trusted proxy, which may name its client.
  bool is_trusted() const;
  // "http" or "https": how the client came.
  std::string_view scheme() const;
  std::string_view authority();
  // The request's id; empty: it has none yet.
  const std::string& request_id() const { return request_id_; }
  // Makes the id when it is first asked for, or takes it from a trusted client.
  const std::string& ensure_request_id();

  // The request's part of a trace; nullptr: it has none yet.
  const Trace* trace() const { return trace_.get(); }
  Trace* trace() { return trace_.get(); }
  // Begins the trace if there is a tracer. For `is_drawn`, see the tracer.
  Trace& begin_trace(bool is_drawn);
  // Whether the request names its trace and comes from a trusted sender: another edge that traces, or a
  // trusted proxy. Untrusted clients cannot decide what is traced.
  bool has_trusted_traceparent() const;

  // How far the request's own directives on stored responses count.
  http::ReusePolicy reuse_policy() const;
  // The description of the request that its fetch gets.
  ClientRequest make_client_request();
  void reset();

 private:
  const config::ListenConfig* listener() const;
  TrustedNetworks trusted_networks() const;
  SocketAddress client_behind_peer_edge() const;
  void add_proxy_info(ClientRequest& request) const;

  LoopContext& context_;
  const RequestState& request_state_;
  std::optional<wire::PeerRequestHeader> peer_edge_;
  std::string request_id_;
  std::string default_authority_;  // of a request without Host
  std::shared_ptr<Trace> trace_;
};

}  // namespace meridian::edge

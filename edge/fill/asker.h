#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/base/bytes.h"
#include "lib/http/message.h"
#include "lib/net/stream.h"
#include "lib/wire/hop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// The request that a fetch is made for, as far as a fetch may know it. The views are valid until the request
// is over.
struct ClientRequest {
  const http::RequestHead* head = nullptr;
  std::string_view scheme;     // of the connection, or as a trusted proxy says
  std::string_view authority;  // never empty
  // The address of the client that spoke to this CDN: to this edge, or to the edge that asks this one.
  std::string direct_client;
  bool trusts_client = false;   // a trusted proxy, which may name its client
  std::string_view request_id;  // empty: neither the origin nor another edge is told
  bool has_body = false;
  std::optional<std::uint64_t> body_length;
  // The role in which another edge asks this one; kNone: a client asks.
  wire::PeerRequestRole peer_role = wire::PeerRequestRole::kNone;
  bool is_relayed = false;   // that edge cannot reach the origin; see wire::HopRelay
  bool skips_peers = false;  // the response is known not to be shareable: no other edge need be asked
  // The number of the edge that has stored the response. Only that edge is asked, and it asks no others.
  std::optional<std::uint16_t> holder = {};
  // Follows the attempts of the fetch for a trace; nullptr: there is none.
  std::shared_ptr<upstream::AttemptTracer> watcher = {};
  std::optional<upstream::GrpcCall> call = {};
  std::uint64_t client_connection = 0;                          // see upstream::Request
  std::shared_ptr<upstream::PinnedConnectionPool> pinned = {};  // the same
  std::string identity_lines = {};                              // for the origin: who the client is
  std::string proxied_client = {};                              // see http::ForwardFacts
  std::string_view address_header = {};  // see http::ForwardPolicy; a view of the configuration
};

// The request that has started a fetch, and receives its events. Called on the loop of both.
class FetchRequester {
 public:
  // An interim response (1xx) has come.
  virtual void on_informational(const http::ResponseHead& head) = 0;
  // The origin has switched protocols: the fetch is over, and its connection belongs to the asker.
  virtual void on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> origin,
                           SharedBytes early) = 0;
  // More of the request's body may be sent.
  virtual void on_request_writable() = 0;
  // Reports the durations of the last attempt's phases, when a response has come or the fetch has failed.
  virtual void on_phase_durations(const upstream::PhaseDurations&) {}
  // The response has broken off behind its head. Returns trailer fields by which it can end in order, and
  // tell the client of the failure. Empty: there are none, so the response is cut.
  virtual std::string trailers_for_error(const Error&) { return {}; }
  // The fetch is over and takes no more calls.
  virtual void on_fetch_finished() = 0;

 protected:
  ~FetchRequester() = default;
};

// The request that has started a recall. Called on the loop of both.
class ColdLookupRequester {
 public:
  // The recall is over; it has found `object`, or nothing.
  virtual void on_cold_lookup_done(Ref<const Object> object) = 0;

 protected:
  ~ColdLookupRequester() = default;
};

}  // namespace meridian::edge

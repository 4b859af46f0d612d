#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// The header fields that edges exchange in addition to the request and the response: two fields, with pure
// functions that write and read them. docs/internals/peer-protocol.md says who may send them and what
// follows. Both fields are removed from every message that does not come from an edge, and from every message
// that does not go to one.
namespace meridian::wire {

// The kind of a request from one edge to another. An edge that received one kind may only send a later one.
// So no configuration, however wrong, can cause a loop: there are at most three hops between the client's
// edge and the origin.
enum class PeerRequestRole : std::uint8_t {
  kNone,        // from a client
  kPeer,        // to the key's owner within the region
  kShield,      // to the shield region
  kShieldPeer,  // to the key's owner within the shield region
};
std::string_view name_of(PeerRequestRole role);
// Whether an edge that received a request of the kind `came` may send one of the kind `goes`.
constexpr bool may_forward_with_role(PeerRequestRole received, PeerRequestRole outgoing) {
  return outgoing > received;
}

// Whether the other edge is a relay: the requesting edge cannot reach the origin. A relay is asked in the
// last role, and never asks another relay.
enum class PeerRelayMode : std::uint8_t {
  kNone,
  kCached,  // the relay may use its cache. Earlier releases take this for an ordinary request
  kPass,    // the relay must bypass its cache. Written as the role `pass`, which earlier releases reject
};

// The field of a request.
struct PeerRequestHeader {
  static constexpr std::string_view kField = "Meridian-Hop";
  PeerRequestRole role = PeerRequestRole::kPeer;
  std::string edge = {};    // the edge that asks
  std::string region = {};  // where it is; may be empty
  // The purge that the other edge must have applied before it answers from its cache.
  std::uint64_t min_seq = 0;
  std::string client = {};      // the client's address, as the first edge saw it; may be empty
  std::string scheme = {};      // "http" or "https": how it asked; may be empty
  std::string request_id = {};  // may be empty
  // Which of the site's rules apply, where what is stored depends on more than the key; see
  // docs/internals/peer-protocol.md#rules. Else empty.
  std::string rules = {};
  // The request's traceparent is the edge's own, and not what a client has sent.
  bool traced = false;
  // Names the site's requirements, by which the first edge has admitted the client. Empty: the site has none.
  std::string access = {};
  // If `client` is a trusted proxy: the address of the client behind it, or "unknown". Otherwise empty.
  std::string proxied_client = {};
  // The requesting edge can verify a body that is sent as records; see lib/wire/body_records.h.
  bool accepts_digest = false;
  PeerRelayMode relay = PeerRelayMode::kNone;  // kPass requires the role kShieldPeer
  bool operator==(const PeerRequestHeader&) const = default;
};

// The field of a response: exact values from the edge that sent it, so that the receiver need not estimate
// age, freshness or fill_seq. Ages are durations, because the clocks of two edges may differ.
struct PeerResponseHeader {
  static constexpr std::string_view kField = "Meridian-Fill";
  // The last purge applied by the edge that asked the origin, at the time it asked; never changed.
  std::uint64_t fill_seq = 0;
  std::uint32_t age_s = 0;  // current age (RFC 9111 section 4.2.3) when it was sent
  std::uint32_t lifetime_s = 0;
  std::uint32_t stale_revalidate_s = 0;
  std::uint32_t stale_error_s = 0;
  bool may_store = false;  // the edge that asked the origin found that the response may be stored
  // The hash of the primary key of this response. A response for another key is ignored.
  std::uint64_t key_hash = 0;
  std::string rules = {};   // by which this response was chosen, as HopAsk names them
  bool has_digest = false;  // the body is sent as records
  // With `has_digest`: the length of the body without the record headers, if it is known.
  std::optional<std::uint64_t> length = {};
  bool operator==(const PeerResponseHeader&) const = default;
};

// The field of a request from a client that checks its own purge, instead of HopAsk: the secret behind the
// purge's challenge. The edge answers like any client's request, and adds HopFill to the response.
std::string serialize_purge_verifier(std::string_view verifier);
std::optional<std::string> parse_purge_verifier(std::string_view value);

// In the same field of a response: why the edge refused to answer. The other edge should ask elsewhere.
enum class PeerRefusalReason : std::uint8_t {
  kBehind,       // the edge has not applied least_seq
  kLoop,         // the edge would have to send a request that its role does not allow
  kOverload,     // the edge has too many requests running
  kUnable,       // the edge does not know the site, or the site's rules refuse the request
  kUnreachable,  // only from a relay: it cannot reach the origin either, and the request may be repeated
};
std::string_view name_of(PeerRefusalReason refusal);

// The field's value. Returns nothing if a text cannot be written in a header field (control characters, too
// long).
std::optional<std::string> serialize(const PeerRequestHeader& header);
std::string serialize(const PeerResponseHeader& fill);
std::string serialize(PeerRefusalReason refusal);
// Returns nothing if the value is malformed, lacks a required part, repeats a name, or is longer than
// kMostHopBytes. Unknown names are ignored, so that a later version can add some.
std::optional<PeerRequestHeader> parse_peer_request_header(std::string_view value);
std::optional<PeerResponseHeader> parse_peer_response_header(std::string_view value);
std::optional<PeerRefusalReason> parse_peer_refusal(std::string_view value);
inline constexpr std::size_t kMaxPeerHeaderBytes = 1024;
inline constexpr std::size_t kMaxPeerParameterBytes = 255;

// 102 Processing: an edge tells the one that asked it that the answer is still on its way.
inline constexpr int kPeerProgressStatus = 102;

}  // namespace meridian::wire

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

// The role of a peer request. An edge that received one role may only send a later role, so no
// misconfiguration can cause a loop: there are at most three peer requests between the client's edge and the
// origin.
enum class PeerRequestRole : std::uint8_t {
  kNone,        // a client's request, not a peer request
  kPeer,        // to the key's owner within the region
  kShield,      // to the shield region
  kShieldPeer,  // to the key's owner within the shield region
};
std::string_view name_of(PeerRequestRole role);
// Returns true if an edge that received a request with role `received` may forward it with role `outgoing`.
constexpr bool may_forward_with_role(PeerRequestRole received, PeerRequestRole outgoing) {
  return outgoing > received;
}

// Whether the receiving edge acts as a relay, because the requesting edge cannot reach the origin. A relay
// request has the last role, and is never forwarded to another relay.
enum class PeerRelayMode : std::uint8_t {
  kNone,
  kCached,  // the relay may use its cache; earlier releases treat this as an ordinary request
  kPass,    // the relay must bypass its cache. Written as the role `pass`, which earlier releases reject
};

// The Meridian-Hop header field of a peer request.
struct PeerRequestHeader {
  static constexpr std::string_view kField = "Meridian-Hop";
  PeerRequestRole role = PeerRequestRole::kPeer;
  std::string edge = {};    // name of the requesting edge
  std::string region = {};  // region of the requesting edge; may be empty
  // The sequence number of the purge that the receiving edge must have applied before it answers from its
  // cache.
  std::uint64_t min_seq = 0;
  std::string client = {};      // the client's address, as the first edge saw it; may be empty
  std::string scheme = {};      // the client's scheme, "http" or "https"; may be empty
  std::string request_id = {};  // may be empty
  // Which of the site's rules apply, where what is stored depends on more than the key; see
  // docs/internals/peer-protocol.md#rules. Else empty.
  std::string rules = {};
  // True if the edge generated the request's traceparent header, and false if it came from the client.
  bool traced = false;
  // Identifies the site's access requirements under which the first edge admitted the client. Empty if the
  // site has none.
  std::string access = {};
  // If `client` is a trusted proxy: the address of the client behind it, or "unknown". Otherwise empty.
  std::string proxied_client = {};
  // The requesting edge can verify a body that is sent as records; see lib/wire/body_records.h.
  bool accepts_digest = false;
  PeerRelayMode relay = PeerRelayMode::kNone;  // kPass requires the role kShieldPeer
  bool operator==(const PeerRequestHeader&) const = default;
};

// The Meridian-Fill header field of a peer response. Carries the sender's exact age, freshness and fill_seq,
// so that the receiver need not estimate them. Ages are durations, because edges' clocks may differ.
struct PeerResponseHeader {
  static constexpr std::string_view kField = "Meridian-Fill";
  // The last purge that the fetching edge had applied when it sent its request to the origin. Never modified.
  std::uint64_t fill_seq = 0;
  std::uint32_t age_s = 0;  // current age (RFC 9111 section 4.2.3) when it was sent
  std::uint32_t lifetime_s = 0;
  std::uint32_t stale_revalidate_s = 0;
  std::uint32_t stale_error_s = 0;
  bool may_store = false;  // the edge that fetched from the origin found the response cacheable
  // The hash of the primary key of this response. A response for another key is ignored.
  std::uint64_t key_hash = 0;
  std::string rules = {};   // site rules that selected this response, identified as in PeerRequestHeader
  bool has_digest = false;  // the body is sent as records
  // With `has_digest`: the length of the body without the record headers, if it is known.
  std::optional<std::uint64_t> length = {};
  bool operator==(const PeerResponseHeader&) const = default;
};

// Serializes the Meridian-Hop value that a client sends, instead of PeerRequestHeader, to verify its own
// purge: the secret behind the purge's challenge. The edge responds normally and adds PeerResponseHeader.
std::string serialize_purge_verifier(std::string_view verifier);
std::optional<std::string> parse_purge_verifier(std::string_view value);

// Why an edge refused a peer request, sent in the response's header field. The requester should try
// elsewhere.
enum class PeerRefusalReason : std::uint8_t {
  kBehind,       // the edge has not yet applied purge `min_seq`
  kLoop,         // the edge would have to send a request that its role does not allow
  kOverload,     // the edge has too many requests running
  kUnable,       // the edge does not know the site, or the site's rules refuse the request
  kUnreachable,  // only from a relay: it cannot reach the origin either, and the request may be repeated
};
std::string_view name_of(PeerRefusalReason refusal);

// Returns the header field's value, or nullopt if a string contains control characters or is too long.
std::optional<std::string> serialize(const PeerRequestHeader& header);
std::string serialize(const PeerResponseHeader& fill);
std::string serialize(PeerRefusalReason refusal);
// These return nullopt if the value is malformed, lacks a required parameter, repeats a name, or exceeds
// kMaxPeerHeaderBytes. Unknown parameters are ignored for forward compatibility.
std::optional<PeerRequestHeader> parse_peer_request_header(std::string_view value);
std::optional<PeerResponseHeader> parse_peer_response_header(std::string_view value);
std::optional<PeerRefusalReason> parse_peer_refusal(std::string_view value);
inline constexpr std::size_t kMaxPeerHeaderBytes = 1024;
inline constexpr std::size_t kMaxPeerParameterBytes = 255;

// 102 Processing: sent by an edge to notify the requesting edge that the response is still pending.
inline constexpr int kPeerProgressStatus = 102;

}  // namespace meridian::wire

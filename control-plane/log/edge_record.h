#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::control {

// A join token: its holder gets a certificate for one edge, once. `used_key` is the digest of the public key
// that the token was used with. The same key may use the token again, because a lost answer must not keep an
// edge out; no other key may.
struct JoinToken {
  std::string digest;  // SHA-256 of its text, in hex
  std::int64_t expires_ms = 0;
  std::string used_key;
  bool operator==(const JoinToken&) const = default;
};

// An edge as an operator has declared it, with the certificates that it may use.
struct EdgeRecord {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // where clients reach it: "http://192.0.2.7:80", "https://..."
  std::string peer;                    // where other edges reach it: "host:port"; may be empty
  std::map<std::string, std::string, std::less<>> labels;
  std::uint64_t weight = 1;
  bool draining = false;
  // Serials of its valid certificates, the newest first; none: the edge has not joined, or was revoked.
  std::vector<std::string> serials;
  std::string key;                 // digest of their public key
  std::int64_t until_ms = 0;       // when the newest certificate expires
  std::optional<JoinToken> token;  // known to the control plane alone
  std::uint64_t seq = 0;           // of the last entry that changed the record: its version
  bool operator==(const EdgeRecord&) const = default;

  bool has_joined() const { return !serials.empty(); }
  bool can_own_cache_keys() const { return has_joined() && !draining; }
  bool has_certificate_serial(std::string_view serial) const;
};

inline constexpr std::size_t kMaxEdges = 10'000;
inline constexpr std::size_t kMaxEdgeAddresses = 8;
inline constexpr std::size_t kMaxEdgeLabels = 32;
inline constexpr std::size_t kMaxLabelBytes = 63;
inline constexpr std::size_t kMaxAddressBytes = 255;
inline constexpr std::uint64_t kMaxEdgeWeight = 1000;
// The certificate in use, and the one before, with which it was requested.
inline constexpr std::size_t kMaxSerials = 2;

// Stands in paths for the edge that the certificate names, and so cannot be the name of an edge.
inline constexpr std::string_view kSelf = "self";

// The problem with an edge as an operator has declared it; "" if there is none.
std::string validate_edge_record(const EdgeRecord& edge);

// Writes the members of a record, without its token and version, to an open object.
void write_members(const EdgeRecord& edge, wire::JsonWriter& to);
// Reads the output of write_members(). Unknown members are an error, except for those in `besides`.
[[nodiscard]] Result<EdgeRecord> parse_edge_record(const wire::Json& json,
                                                   const std::vector<std::string_view>& besides = {});

}  // namespace meridian::control

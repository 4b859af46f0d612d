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

// A single-use token that is exchanged for one edge's certificate. `used_key` is the digest of the public key
// that redeemed it. Only that key may use the token again, so that a lost response does not lock the edge
// out.
struct JoinToken {
  std::string digest;  // hex SHA-256 of the token text
  std::int64_t expires_ms = 0;
  std::string used_key;
  bool operator==(const JoinToken&) const = default;
};

// An edge as an operator has declared it, with the certificates that it may use.
struct EdgeRecord {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // client-facing addresses: "http://192.0.2.7:80", "https://..."
  std::string peer;                    // "host:port" for requests from other edges; may be empty
  std::map<std::string, std::string, std::less<>> labels;
  std::uint64_t weight = 1;
  bool draining = false;
  // Serials of the edge's valid certificates, newest first. Empty if the edge has not joined or was revoked.
  std::vector<std::string> serials;
  std::string key;                 // digest of the public key that the certificates in `serials` share
  std::int64_t until_ms = 0;       // expiry time of the newest certificate
  std::optional<JoinToken> token;  // the edge's join token; never sent outside the control plane
  std::uint64_t seq = 0;           // record version: sequence number of the last log entry that changed it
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
// Maximum number of valid certificates per edge: the current certificate, and the previous one, which
// authenticated its renewal.
inline constexpr std::size_t kMaxSerials = 2;

// The edge name that, in API paths, stands for the edge identified by the client certificate. No real edge
// may have this name.
inline constexpr std::string_view kSelfEdgeName = "self";

// Validates an operator's edge declaration. Returns an error message, or "" if it is valid.
std::string validate_edge_record(const EdgeRecord& edge);

// Writes the record's fields, except its token and version, into an open JSON object.
void write_public_json_fields(const EdgeRecord& edge, wire::JsonWriter& to);
// Parses the output of write_public_json_fields(). Unknown JSON members are an error, except those listed in
// `besides`.
[[nodiscard]] Result<EdgeRecord> parse_edge_record(const wire::Json& json,
                                                   const std::vector<std::string_view>& besides = {});

}  // namespace meridian::control

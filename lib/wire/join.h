#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"

// The messages between an edge and a control plane when the edge joins (`POST /v1/join`) or renews its
// certificate (`POST /v1/edges/self/certificate`). Pure functions.
namespace meridian::wire {

// The token that an operator receives once and gives to the edge: "mjt1:NAME:SECRET:FINGERPRINT". The
// fingerprint is that of the cluster's authority, so that the edge can verify the control plane without
// anything else. "-" when the control plane uses a certificate of another authority.
struct JoinTokenText {
  std::string edge;
  std::string secret;       // 48 hex digits
  std::string fingerprint;  // 64 hex digits, or empty
  bool operator==(const JoinTokenText&) const = default;
};
std::string serialize(const JoinTokenText& token);
[[nodiscard]] Result<JoinTokenText> parse_join_token(std::string_view text);

// {"token": TEXT, "request": PEM}; without a token if a certificate identifies the edge.
struct JoinRequest {
  std::string token;
  std::string request;
  bool operator==(const JoinRequest&) const = default;
};
std::string serialize(const JoinRequest& request);
[[nodiscard]] Result<JoinRequest> parse_join_request(std::string_view body, bool has_token);

// {"edge": NAME, "region": R, "certificate": PEM, "authority": PEM, "until_ms": T}; unknown members are
// ignored.
struct JoinResponse {
  std::string edge;
  std::string region;
  std::string certificate;  // the edge's certificate, followed by its chain
  std::string authority;    // all authorities to trust
  std::int64_t until_ms = 0;
  bool operator==(const JoinResponse&) const = default;
};
std::string serialize(const JoinResponse& answer);
[[nodiscard]] Result<JoinResponse> parse_join_response(std::string_view body);

// The name in the certificate of an edge that has joined: "NAME.edge.meridian.invalid". Other edges check
// this name. An edge may have the same name as a host, and a client that connects to a control node by that
// host name must not accept the edge's certificate. No host exists below .invalid (RFC 6761 section 6.4).
std::string edge_certificate_name(std::string_view edge);
// A name that the certificates of all edges share: "edge.meridian.invalid". For clients that ask many edges
// and can check only one name, as Prometheus does. No edge has it for itself.
inline constexpr std::string_view kAnyEdge = "edge.meridian.invalid";

}  // namespace meridian::wire

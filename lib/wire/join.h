#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"

// The messages between an edge and a control plane when the edge joins (`POST /v1/join`) or renews its
// certificate (`POST /v1/edges/self/certificate`). Pure functions.
namespace meridian::wire {

// The one-time token that an operator gives to a new edge: "mjt1:NAME:SECRET:FINGERPRINT". The fingerprint is
// that of the cluster CA, so the edge needs nothing else to verify the control plane. It is "-" if the
// control plane's certificate is from another CA.
struct ParsedJoinToken {
  std::string edge;
  std::string secret;       // the token's secret, as 48 hex digits
  std::string fingerprint;  // fingerprint of the cluster CA, as 64 hex digits; may be empty
  bool operator==(const ParsedJoinToken&) const = default;
};
std::string serialize(const ParsedJoinToken& token);
[[nodiscard]] Result<ParsedJoinToken> parse_join_token(std::string_view text);

// The body of a join or renewal request: {"token": TEXT, "request": PEM}. The token is omitted if a
// certificate identifies the edge.
struct JoinRequest {
  std::string token;
  std::string request;
  bool operator==(const JoinRequest&) const = default;
};
std::string serialize(const JoinRequest& request);
[[nodiscard]] Result<JoinRequest> parse_join_request(std::string_view body, bool has_token);

// The body of a join response: {"edge": NAME, "region": R, "certificate": PEM, "authority": PEM, "until_ms":
// T}. Unknown members are ignored.
struct JoinResponse {
  std::string edge;
  std::string region;
  std::string certificate;  // the edge's certificate, followed by its chain
  std::string ca_bundle;    // PEM of all CAs to trust
  std::int64_t until_ms = 0;
  bool operator==(const JoinResponse&) const = default;
};
std::string serialize(const JoinResponse& response);
[[nodiscard]] Result<JoinResponse> parse_join_response(std::string_view body);

// Returns the DNS name in a joined edge's certificate, "NAME.edge.meridian.invalid", which other edges
// verify. No real host exists under .invalid (RFC 6761 section 6.4), so an edge cannot impersonate a control
// node through its choice of name.
std::string edge_certificate_name(std::string_view edge);
// A DNS name that every edge's certificate contains in addition to the edge's own name. Meant for clients
// such as Prometheus, which connect to many edges but can verify only one name. No edge has it as its own
// name.
inline constexpr std::string_view kAnyEdge = "edge.meridian.invalid";

}  // namespace meridian::wire

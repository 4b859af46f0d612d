#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

// Reusable join tokens, and the messages of the edges and name servers that use them. Pure functions.
namespace meridian::wire {

enum class JoinRole : std::uint8_t { kEdge, kNameServer };
// Returns "edge" or "dns".
std::string_view name_of(JoinRole role);
[[nodiscard]] Result<JoinRole> parse_join_role(std::string_view text);

inline constexpr std::string_view kReusableTokenPrefix = "mjt2:";
inline constexpr std::size_t kJoinSecretDigits = 48;
inline constexpr std::size_t kMaxJoinServers = 9;

// A token that admits any number of machines: "mjt2:ROLE:REGION:SECRET:FINGERPRINT:HOST:PORT,HOST:PORT". An
// empty part is written as "-". Only the secret is sent to the control plane, which has its own record of the
// role and the region.
struct ReusableJoinToken {
  JoinRole role = JoinRole::kEdge;
  std::string region = {};                // empty if the token admits edges of any region
  std::string secret = {};                // kJoinSecretDigits hex digits
  std::string fingerprint = {};           // of the cluster CA, as 64 hex digits; may be empty
  std::vector<std::string> servers = {};  // URLs for which is_join_server_url() holds
  bool operator==(const ReusableJoinToken&) const = default;
};
std::string serialize(const ReusableJoinToken& token);
[[nodiscard]] Result<ReusableJoinToken> parse_reusable_join_token(std::string_view text);
// Returns true for "https://host[:port]" in a form that a token can carry.
bool is_join_server_url(std::string_view url);

// Converts a pre-shared secret, which the operator has chosen, to the secret of a token. Fails unless the
// text has 32 to 256 visible ASCII characters.
[[nodiscard]] Result<std::string> join_secret_from_shared_text(std::string_view text);

// The properties that an edge declares for itself, in place of `meridian edge add`.
struct EdgeDeclaration {
  std::string name = {};
  std::string region = {};  // empty if the control plane chooses the region
  std::vector<std::string> addresses = {};
  // The https URLs of listeners without certificate files. They work only if the fleet uses ACME.
  std::vector<std::string> acme_addresses = {};
  std::string peer = {};
  std::map<std::string, std::string, std::less<>> labels = {};
  bool operator==(const EdgeDeclaration&) const = default;
};
std::string serialize(const EdgeDeclaration& declaration);
[[nodiscard]] Result<EdgeDeclaration> parse_edge_declaration(std::string_view text);

// The body of `POST /v1/join/edge`. The response is a JoinResponse (lib/wire/join.h).
struct EdgeAdmissionRequest {
  std::string secret;
  std::string request;  // certificate signing request in PEM
  EdgeDeclaration edge;
  bool operator==(const EdgeAdmissionRequest&) const = default;
};
std::string serialize(const EdgeAdmissionRequest& request);
[[nodiscard]] Result<EdgeAdmissionRequest> parse_edge_admission_request(std::string_view body);

}  // namespace meridian::wire

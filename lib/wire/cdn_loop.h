#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace meridian::wire {

// One member of CDN-Loop (RFC 8586 section 2): `cdn-id *( OWS ";" OWS parameter )`.
struct CdnLoopMember {
  std::string_view id;          // a host with or without port, or a pseudonym
  std::string_view parameters;  // the member's parameters, already validated; parse them with ParameterReader
};

// Iterates over the members of a CDN-Loop header field (multiple field lines joined by ", "). Parses
// strictly, so that a quoted comma can neither hide nor create a member.
class CdnLoopReader {
 public:
  explicit CdnLoopReader(std::string_view field) : rest_(field) {}
  // Returns the next member, or nullopt at the end or if the field is malformed.
  std::optional<CdnLoopMember> next();
  bool is_malformed() const { return is_malformed_; }

 private:
  std::string_view rest_;
  bool is_malformed_ = false;
};

// Returns how often `id` appears in the CDN-Loop field, ignoring case. Returns nullopt if the field is
// malformed; such a request should be rejected.
std::optional<std::size_t> count_in_cdn_loop(std::string_view field, std::string_view id);
// Returns the CDN-Loop field value with `id` appended.
std::string append_to_cdn_loop(std::string_view field, std::string_view id);

}  // namespace meridian::wire

#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace meridian::wire {

// One member of CDN-Loop (RFC 8586 section 2): `cdn-id *( OWS ";" OWS parameter )`.
struct CdnInfo {
  std::string_view id;          // a host with or without port, or a pseudonym
  std::string_view parameters;  // as ParameterReader takes them; checked
};

// Takes members off the front of a CDN-Loop field (for several lines their values joined by ", "). Strict, so
// that a comma within quotes hides no member and makes none.
class CdnLoopReader {
 public:
  explicit CdnLoopReader(std::string_view field) : rest_(field) {}
  // Returns nothing at the end, or when the field is malformed.
  std::optional<CdnInfo> next();
  bool is_malformed() const { return is_malformed_; }

 private:
  std::string_view rest_;
  bool is_malformed_ = false;
};

// How often `id` has already handled the request, ignoring case. Returns nothing if the field is malformed;
// refuse such a request.
std::optional<std::size_t> count_in_cdn_loop(std::string_view field, std::string_view id);
// Returns the field with one more member at its end.
std::string append_to_cdn_loop(std::string_view field, std::string_view id);

}  // namespace meridian::wire

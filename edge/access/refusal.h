#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace meridian::edge {

// The reason why a `require` setting rejects a request.
enum class AccessDenialReason : std::uint8_t {
#define REFUSAL(id, token, status, explanation) id,
#include "edge/access/refusal.def"
#undef REFUSAL
};

struct AccessDenialText {
  std::string_view token;
  int status = 0;
  std::string_view explanation;
};
inline constexpr AccessDenialText kAccessRefusals[] = {
#define REFUSAL(id, token, status, explanation) {token, status, explanation},
#include "edge/access/refusal.def"
#undef REFUSAL
};

inline const AccessDenialText& access_denial_text(AccessDenialReason refusal) {
  return kAccessRefusals[static_cast<std::size_t>(refusal)];
}

}  // namespace meridian::edge

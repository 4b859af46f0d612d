#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace meridian::edge {

// The reason why a `require` setting rejects a request.
enum class AccessRefusal : std::uint8_t {
#define REFUSAL(id, token, status, explanation) id,
#include "edge/access/refusal.def"
#undef REFUSAL
};

struct AccessRefusalText {
  std::string_view token;
  int status = 0;
  std::string_view explanation;
};
inline constexpr AccessRefusalText kAccessRefusals[] = {
#define REFUSAL(id, token, status, explanation) {token, status, explanation},
#include "edge/access/refusal.def"
#undef REFUSAL
};

inline const AccessRefusalText& describe(AccessRefusal refusal) {
  return kAccessRefusals[static_cast<std::size_t>(refusal)];
}

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace meridian::edge::limits {

enum class ShedReason : std::uint8_t {
#define SHED(id, word, status, explanation) id,
#include "edge/limits/refusal.def"
#undef SHED
};

constexpr std::string_view reason_token(ShedReason refusal) {
  constexpr std::string_view kWords[] = {
#define SHED(id, word, status, explanation) word,
#include "edge/limits/refusal.def"
#undef SHED
  };
  return kWords[static_cast<std::size_t>(refusal)];
}

constexpr int http_status_for(ShedReason refusal) {
  constexpr int kStatuses[] = {
#define SHED(id, word, status, explanation) status,
#include "edge/limits/refusal.def"
#undef SHED
  };
  return kStatuses[static_cast<std::size_t>(refusal)];
}

}  // namespace meridian::edge::limits

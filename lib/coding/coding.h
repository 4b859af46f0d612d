#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/http/message.h"

// Content codings (RFC 9110 section 8.4.1): their names, which ones a client accepts, and which types gain.
namespace meridian::coding {

// Values go to disk and do not change.
enum class Coding : std::uint8_t {
  kPlain,
  kGzip,
  kBrotli,
  kZstd,
  kDelta,  // zstd with an older response as its dictionary (RFC 9842 section 5)
};
inline constexpr std::size_t kCodings = 5;

// The name in Content-Encoding; "identity" for kPlain.
std::string_view name_of(Coding coding);
// Ignores case. Returns nothing for a coding that is not listed above.
std::optional<Coding> parse_coding(std::string_view name);

// The weights in a request's Accept-Encoding (RFC 9110 section 12.5.3). A request without the field accepts
// no compression. The plain form is always accepted, as by other servers.
class AcceptedCodings {
 public:
  AcceptedCodings() = default;
  explicit AcceptedCodings(const http::FieldList& request);

  bool accepts(Coding coding) const { return coding == Coding::kPlain || weight(coding) > 0; }
  bool accepts_compression() const { return best_for_storage() != Coding::kPlain; }
  // The coding with the highest weight; among equals, the one with the smallest output. Never kDelta.
  Coding best_for_storage() const {
    return highest_weighted({Coding::kBrotli, Coding::kZstd, Coding::kGzip});
  }
  // The same, but among equals the fastest one.
  Coding best_for_streaming() const {
    return highest_weighted({Coding::kZstd, Coding::kBrotli, Coding::kGzip});
  }

 private:
  int weight(Coding coding) const { return weights_[static_cast<std::size_t>(coding)]; }
  Coding highest_weighted(const std::array<Coding, 3>& order) const;

  std::array<std::int16_t, kCodings> weights_ = {};  // thousandths
};

// Whether bodies with this Content-Type are text, or shrink like text. Event streams are not.
bool is_compressible_type(std::string_view content_type);

// A smaller body fits into one packet with its head, so compression saves no time.
inline constexpr std::uint64_t kMinCompressibleBytes = 1024;

}  // namespace meridian::coding

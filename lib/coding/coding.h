#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/http/message.h"

// Content codings (RFC 9110 section 8.4.1): their names, Accept-Encoding negotiation, and compressible media
// types.
namespace meridian::coding {

// A content coding. The numeric values are stored on disk and must not change.
enum class Coding : std::uint8_t {
  kPlain,
  kGzip,
  kBrotli,
  kZstd,
  kDelta,  // zstd with an older response as its dictionary (RFC 9842 section 5)
};
inline constexpr std::size_t kCodings = 5;

// Returns the Content-Encoding token, which is "identity" for kPlain.
std::string_view coding_name(Coding coding);
// Parses a content coding name, ignoring case. Returns nullopt for an unsupported coding.
std::optional<Coding> parse_coding(std::string_view name);

// The q-values of a request's Accept-Encoding (RFC 9110 section 12.5.3). A request without the header accepts
// no compression. The identity coding is always accepted, as other servers do.
class AcceptedCodings {
 public:
  AcceptedCodings() = default;
  explicit AcceptedCodings(const http::FieldList& request);

  bool accepts(Coding coding) const { return coding == Coding::kPlain || qvalue(coding) > 0; }
  bool accepts_compression() const { return preferred_by_size() != Coding::kPlain; }
  // Returns the coding with the highest q-value, breaking ties by the smallest output. Never returns kDelta.
  Coding preferred_by_size() const {
    return coding_with_highest_qvalue({Coding::kBrotli, Coding::kZstd, Coding::kGzip});
  }
  // Returns the coding with the highest q-value, breaking ties by compression speed.
  Coding preferred_by_speed() const {
    return coding_with_highest_qvalue({Coding::kZstd, Coding::kBrotli, Coding::kGzip});
  }

 private:
  int qvalue(Coding coding) const { return weights_[static_cast<std::size_t>(coding)]; }
  Coding coding_with_highest_qvalue(const std::array<Coding, 3>& order) const;

  std::array<std::int16_t, kCodings> weights_ = {};  // q-values in thousandths
};

// Returns true if this Content-Type is text or compresses like text. Event streams are excluded.
bool is_compressible_type(std::string_view content_type);

// Minimum body size for compression. A smaller body fits into one packet with its headers, so compression
// saves no time.
inline constexpr std::uint64_t kMinCompressibleBytes = 1024;

}  // namespace meridian::coding

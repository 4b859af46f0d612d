#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <vector>

namespace meridian::origin {

// A content coding for which a compressed file may exist next to the original.
struct PrecompressedCoding {
  std::string_view name;       // as Content-Encoding says it
  std::string_view extension;  // of the file that holds it
};
// In order of preference when the client has none.
inline constexpr std::array<PrecompressedCoding, 3> kCodings{
    {{"br", ".br"}, {"zstd", ".zst"}, {"gzip", ".gz"}}};

// The codings that the client prefers to the plain file, best first, according to Accept-Encoding (RFC 9110
// section 12.5.3; `accept` is the combined value). A coding that is not named has the weight of "*"; without
// "*" it is not acceptable. "x-gzip" is gzip. The plain file is ignored unless "identity" names it with a
// higher weight.
std::vector<PrecompressedCoding> acceptable_codings(std::string_view accept);

}  // namespace meridian::origin

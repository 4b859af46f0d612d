#include "lib/base/hash_avx2.h"

// This file is always compiled with AVX2 enabled, so put no other code here.
#if defined(__x86_64__)

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace meridian {

std::uint64_t hash_bytes_avx2(std::string_view bytes, std::uint64_t seed) {
  return XXH3_64bits_withSeed(bytes.data(), bytes.size(), seed);
}

}  // namespace meridian

#endif

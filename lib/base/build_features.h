#pragma once

namespace meridian {

// This is true if the build has found ngtcp2 and nghttp3 (lib/cmake/dependencies.cmake).
#ifdef MERIDIAN_HTTP3
constexpr bool kIsHttp3Built = true;
#else
constexpr bool kIsHttp3Built = false;
#endif

}  // namespace meridian

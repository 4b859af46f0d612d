#include <cstdint>

#include "lib/base/check.h"
#include "lib/wire/rate_limit_usage.h"

// Input: the message in which an edge tells its counts. What is taken must read the same again.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace wire = meridian::wire;
  const auto message = wire::parse_rate_limit_usage({reinterpret_cast<const char*>(data), size});
  if (message) CHECK(wire::parse_rate_limit_usage(wire::serialize(*message)) == message);
  return 0;
}

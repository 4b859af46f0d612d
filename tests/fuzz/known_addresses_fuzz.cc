#include "edge/origins/known_address_file.h"
#include "lib/base/check.h"

// The saved addresses survive a round trip.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::edge;
  const auto answers = parse_known_addresses({reinterpret_cast<const char*>(data), size});
  if (!answers) return 0;
  const std::string text = serialize_known_addresses(*answers);
  CHECK(serialize_known_addresses(parse_known_addresses(text).value()) == text);
  return 0;
}

#include "config/schema/network_fault.h"
#include "lib/base/check.h"

// The text that a drill prints for a fault replays the same fault, and is one word for a shell and for the
// lab.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto fault = meridian::config::parse_network_fault({reinterpret_cast<const char*>(data), size});
  if (!fault) return 0;
  const std::string text = format_network_fault(*fault);
  CHECK(text.find_first_of(" \n:'$;") == std::string::npos);
  const auto again = meridian::config::parse_network_fault(text);
  CHECK(again && *again == *fault);
  return 0;
}

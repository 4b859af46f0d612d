#include "lib/base/check.h"
#include "lib/probe/observer_group.h"

// A registration or group that can be read has the same meaning after it is written and read again.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::probe;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto port = parse_observer_registration(text)) {
    const auto again = parse_observer_registration(serialize_observer_registration(*port));
    CHECK(again && *again == *port);
  }
  if (const auto group = parse_observer_group(text)) {
    const auto again = parse_observer_group(serialize(*group));
    CHECK(again && serialize(*again) == serialize(*group));
  }
  return 0;
}

#include "control-plane/api/recovery/differences.h"
#include "lib/base/check.h"
#include "lib/recovery/messages.h"

// The messages of a recovery survive a round trip, and a node can compare any record with its log.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::recovery;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto report = parse_hold_report(text)) CHECK(*parse_hold_report(serialize(*report)) == *report);
  if (const auto answer = parse_hold_answer(text)) CHECK(*parse_hold_answer(serialize(*answer)) == *answer);
  const Records held = {{kConfigKey, text}, {kSecretsKey, text}, {"drains/eu", text}, {"edges/e", text}};
  const meridian::control::SecretCipher cipher(meridian::Aes256Gcm::Key{});
  for (const auto& each : meridian::control::find_state_differences({held, {}, {}, &cipher, 0}))
    CHECK(held.contains(each.key));
  return 0;
}

#include "lib/acme/messages.h"
#include "lib/base/check.h"
#include "lib/wire/managed_certificate.h"

// What authorities send, and the records that are kept of it: whatever is read can be stored and read again.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)acme::parse_rfc3339_time(text);
  CHECK(acme::parse_retry_after(text, 1'700'000'000'000) >= 0);
  if (const auto bytes = acme::decode_base64url(text))
    CHECK(acme::decode_base64url(acme::to_base64url(*bytes)) == bytes);
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return 0;
  CHECK(acme::format_problem_document(*json).size() <= wire::kMaxAcmeTextBytes);
  for (const auto& [host, error] : acme::attribute_problem_to_hosts(*json, {"a.test", "www.a.test"}))
    CHECK(host.ends_with("a.test") && error.size() <= wire::kMaxAcmeTextBytes);
  if (const auto window = acme::parse_renewal_window(*json)) CHECK(window->start_ms < window->end_ms);
  if (const auto record = wire::parse_managed_certificate(*json, true)) {
    const auto again =
        wire::parse_managed_certificate(*wire::Json::parse(wire::to_json_object(*record)), false);
    CHECK(again && *again == *record);
  }
  return 0;
}

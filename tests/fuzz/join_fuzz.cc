#include "lib/base/check.h"
#include "lib/wire/fleet_join.h"
#include "lib/wire/join.h"

// What is said when an edge joins: whatever is read can be written, and means the same then.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::wire;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto token = parse_join_token(text)) CHECK(serialize(*token) == text);
  for (const bool has_token : {false, true}) {
    if (const auto request = parse_join_request(text, has_token)) {
      CHECK(has_token != request->token.empty() && !request->request.empty());
      const auto again = parse_join_request(serialize(*request), has_token);
      CHECK(again && *again == *request);
    }
  }
  if (const auto answer = parse_join_response(text)) {
    const auto again = parse_join_response(serialize(*answer));
    CHECK(again && *again == *answer);
  }
  if (const auto token = parse_reusable_join_token(text)) CHECK(serialize(*token) == text);
  if (const auto request = parse_edge_admission_request(text)) {
    const auto again = parse_edge_admission_request(serialize(*request));
    CHECK(again && *again == *request);
  }
  return 0;
}

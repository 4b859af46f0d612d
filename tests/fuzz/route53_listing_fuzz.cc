#include "control-plane/cli/dns/route53_files.h"
#include "lib/base/check.h"
#include "lib/wire/json.h"

// The record sets that `meridian dns export --current` reads: whatever is accepted gives valid change
// batches.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian;
  using namespace meridian::cli::dns_export;
  const auto current =
      parse_existing_dns_records({reinterpret_cast<const char*>(data), size}, "example.test");
  if (!current) return 0;
  Route53Records records;
  records.locations["*.example.test"].push_back({"*.example.test", "A", "meridian default", "{}"});
  records.subtrees.emplace_back("a._meridian.example.test");
  for (const auto& [name, text] : generate_route53_files(records, *current)) {
    if (name.ends_with(".json")) CHECK(wire::Json::parse(text, {.bytes = text.size(), .depth = 32}));
  }
  return 0;
}

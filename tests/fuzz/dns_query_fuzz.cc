#include "lib/base/check.h"
#include "lib/dns/answer.h"

// Whatever is read as a question gets an answer that repeats it and fits.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::dns;
  const std::string_view message(reinterpret_cast<const char*>(data), size);
  DnsQuery query;
  const std::optional<Rcode> code = parse_query(message, query);
  if (!code) return 0;
  static const EncodedRecordSections records = [] {
    const DomainName name = *DomainName::parse("example.test");
    const ResourceRecord soa{name, Type::kSoa, 1, build_soa_data(name, name, 1, 1)};
    return AnswerBuilder(name).add_authority(soa).finish();
  }();
  const EncodedRecordSections* answer = *code == Rcode::kNoError ? &records : nullptr;
  char reply[kMaxUdpBytes];
  const std::string_view cookie = query.cookie_option.empty() ? "" : "abcdefghABCDEFGH";
  const std::size_t moved = query.name_bytes > 14 ? query.name_bytes - 14 : 0;
  for (const std::size_t room : {kMinUdpBytes, kMaxUdpBytes}) {
    const std::size_t written = serialize_reply(
        query, {.rcode = *code, .answer = answer, .pointer_shift = moved, .server_cookie = cookie}, room,
        reply);
    CHECK(written <= room);
    CHECK(std::string_view(reply + kHeaderBytes, query.question.size()) == query.question);
    DnsQuery again;
    CHECK(!parse_query({reply, written}, again));
  }
  return 0;
}

#include "lib/base/check.h"
#include "lib/dns/answer.h"
#include "lib/dns/https_record.h"

// The text of a record: accepted data has the target that its text names, and can be put into an answer.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace dns = meridian::dns;
  using dns::Type;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const dns::DomainName zone = *dns::DomainName::parse("cdn.test");
  const dns::DomainName owner =
      dns::DomainName::parse_owner_name(text, zone) ? *dns::DomainName::parse_owner_name(text, zone) : zone;
  CHECK(owner.wire_format().size() <= dns::kMaxNameBytes);
  for (const Type type :
       {Type::kA, Type::kCaa, Type::kCname, Type::kHttps, Type::kMx, Type::kNs, Type::kSrv}) {
    const meridian::Result<std::string> parsed = dns::parse_record_data(type, text, zone);
    if (!parsed) continue;
    const dns::ResourceRecord record{owner, type, 30, *parsed};
    const std::string_view target = dns::record_target_text(type, text);
    CHECK(target.empty() ||
          dns::DomainName::parse(target, zone)->wire_format() == dns::record_target(record));
    CHECK(dns::AnswerBuilder(owner).add_answer(record).finish().answers == 1);
    if (type != Type::kHttps) continue;
    if (const auto reduced = dns::without_http3(record)) {
      CHECK(!dns::http3_port(*reduced));
      CHECK(dns::http3_port(record).has_value() == (reduced->data != record.data));
    }
  }
  return 0;
}

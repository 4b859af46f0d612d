#include "lib/dns/answer.h"

#include <algorithm>

#include "lib/base/check.h"
#include "lib/dns/server_cookies.h"

namespace meridian::dns {
namespace {

constexpr std::uint16_t kResponse = 0x8000;
constexpr std::uint16_t kAuthoritative = 0x0400;
constexpr std::uint16_t kTruncated = 0x0200;
constexpr std::uint16_t kCopiedFlags = 0x7910;  // header bits copied from the query: opcode, RD and CD
constexpr std::uint16_t kPointer = 0xC000;
constexpr std::size_t kMaxPointed = 0x3FFF;
constexpr std::size_t kOptBytes = 11;
constexpr std::size_t kOptionHeadBytes = 4;

// Returns the number of names in a record's data that may be compressed (RFC 3597 section 4).
int compressible_name_count(Type type) {
  if (type == Type::kSoa) return 2;
  return type == Type::kNs || type == Type::kCname || type == Type::kMx ? 1 : 0;
}

std::size_t option_bytes(const DnsQuery& query, const DnsReply& reply) {
  std::size_t size = 0;
  if (!query.subnet_option.empty()) size += kOptionHeadBytes + query.subnet_option.size();
  if (!reply.server_cookie.empty())
    size += kOptionHeadBytes + kClientCookieBytes + reply.server_cookie.size();
  return size;
}

class Output {
 public:
  explicit Output(char* at) : at_(at) {}
  void bytes(std::string_view bytes) { at_ = std::copy(bytes.begin(), bytes.end(), at_); }
  void u16(std::size_t value) {
    write_u16(at_, value);
    at_ += 2;
  }
  char* at() const { return at_; }

 private:
  char* at_;
};

void write_edns(const DnsQuery& query, const DnsReply& reply, std::size_t options, Output& to) {
  to.bytes({"\0", 1});  // owner name: the root
  to.u16(static_cast<std::size_t>(Type::kOpt));
  to.u16(kMaxUdpBytes);
  to.u16((static_cast<std::size_t>(reply.rcode) >> 4U) << 8U);  // extended RCODE bits, and EDNS version 0
  to.u16(query.is_dnssec_ok ? 0x8000 : 0);
  to.u16(options);
  if (!query.subnet_option.empty()) {
    to.u16(8);
    to.u16(query.subnet_option.size());
    char* option = to.at();
    to.bytes(query.subnet_option);
    option[3] = static_cast<char>(reply.scope);
  }
  if (!reply.server_cookie.empty()) {
    to.u16(10);
    to.u16(kClientCookieBytes + reply.server_cookie.size());
    to.bytes(query.cookie_option.substr(0, kClientCookieBytes));
    to.bytes(reply.server_cookie);
  }
}

// Writes `bytes` of the records, rotating the order of the address records by `rotation` positions. The
// caller should vary `rotation` between replies.
void write_rotated(const EncodedRecordSections& answer, std::size_t bytes, std::size_t rotation, Output& to) {
  const std::string_view records = answer.records;
  const std::size_t size = records.size() / answer.answers;
  const std::size_t first = rotation % answer.rotated_records * size, end = answer.rotated_records * size;
  for (const std::string_view part :
       {records.substr(first, end - first), records.substr(0, first), records.substr(end)}) {
    to.bytes(part.substr(0, bytes));
    bytes -= std::min(bytes, part.size());
  }
}

// Writes the first `size` bytes of the records.
void write_records(const EncodedRecordSections& answer, std::size_t size, std::size_t moved,
                   std::size_t rotation, Output& to) {
  if (answer.rotated_records > 1) return write_rotated(answer, size, rotation, to);
  char* records = to.at();
  to.bytes({answer.records.data(), size});
  if (moved == 0) return;
  for (const std::uint16_t at : answer.pointers) {
    if (at < size) write_u16(records + at, read_u16(records + at) + moved);
  }
}

}  // namespace

AnswerBuilder::AnswerBuilder(const DomainName& question)
    : begin_(kHeaderBytes + question.wire_format().size() + 4), is_wildcard_(question.is_wildcard()) {
  std::size_t at = kHeaderBytes;
  for (DomainName name = question; !name.is_root(); name = name.parent()) {
    name_offsets_.emplace(name.wire_format(), at);
    at += static_cast<std::size_t>(name.wire_format()[0]) + 1;
  }
}

AnswerBuilder& AnswerBuilder::add(const ResourceRecord& record, std::uint16_t& count) {
  std::string& to = answer_.records;
  append_name(record.owner.wire_format());
  append_u16(to, static_cast<std::size_t>(record.type));
  append_u16(to, kClassInternet);
  append_u32(to, record.ttl_s);
  const std::size_t size_at = to.size();
  append_u16(to, 0);
  std::string_view data = record.data;
  if (record.type == Type::kMx) {
    to += data.substr(0, 2);  // the 16-bit MX preference
    data.remove_prefix(2);
  }
  for (int i = 0; i < compressible_name_count(record.type); ++i) {
    const std::size_t end = find_name_end(data, 0);
    CHECK(end <= data.size());
    append_name(data.substr(0, end));
    data.remove_prefix(end);
  }
  to += data;
  write_u16(to.data() + size_at, to.size() - size_at - 2);
  ++count;
  return *this;
}

AnswerBuilder& AnswerBuilder::add_optional_additional(const ResourceRecord& record) {
  const std::size_t before = answer_.records.size();
  add_additional(record);
  answer_.optional_bytes += answer_.records.size() - before;
  return *this;
}

void AnswerBuilder::append_name(std::string_view wire) {
  std::string& to = answer_.records;
  while (wire[0] != 0) {
    if (const auto known = name_offsets_.find(wire); known != name_offsets_.end()) {
      if (!is_wildcard_ || known->second != kHeaderBytes)
        answer_.pointers.push_back(static_cast<std::uint16_t>(to.size()));
      return append_u16(to, kPointer | known->second);
    }
    // Record this name's offset for later compression, if the offset fits into a 14-bit pointer. Leave a
    // margin of kMaxNameBytes, because all offsets grow when a wildcard answer is reused for a longer query
    // name.
    const std::size_t at = begin_ + to.size();
    if (at + kMaxNameBytes <= kMaxPointed) name_offsets_.emplace(wire, at);
    const std::size_t label = static_cast<std::size_t>(wire[0]) + 1;
    to += wire.substr(0, label);
    wire.remove_prefix(label);
  }
  to += '\0';
}

std::size_t serialize_reply(const DnsQuery& query, const DnsReply& reply, std::size_t capacity, char* to) {
  const std::size_t options = option_bytes(query, reply);
  const std::size_t edns = query.has_edns ? kOptBytes + options : 0;
  const EncodedRecordSections* answer = reply.is_truncated ? nullptr : reply.answer;
  const std::size_t fixed = kHeaderBytes + query.question.size() + edns;
  std::size_t size = answer != nullptr ? answer->records.size() : 0;
  const bool is_whole = answer == nullptr || fixed + size <= capacity;
  if (!is_whole) size -= answer->optional_bytes;
  std::size_t answers = answer != nullptr ? answer->answers : 0;
  // Any of the addresses serves the client, so those that fit are better than a retry by TCP.
  if (!is_whole && answer->rotated_records > 1 && fixed + size / answers <= capacity) {
    const std::size_t record_bytes = size / answers;
    answers = (capacity - fixed) / record_bytes;
    size = answers * record_bytes;
  }
  const bool fits = is_whole || fixed + size <= capacity;
  if (!fits) answer = nullptr;
  unsigned flags = kResponse | (read_u16(query.message.data() + 2) & kCopiedFlags) |
                   (static_cast<unsigned>(reply.rcode) & 0xFU);
  if (reply.is_authoritative) flags |= kAuthoritative;
  if (reply.is_truncated || !fits) flags |= kTruncated;
  Output out(to);
  out.bytes(query.message.substr(0, 2));
  out.u16(flags);
  out.u16(query.question.empty() ? 0 : 1);
  out.u16(answer != nullptr ? answers : 0);
  out.u16(answer != nullptr ? answer->authority : 0);
  out.u16((answer != nullptr && is_whole ? answer->additional : 0U) + (query.has_edns ? 1U : 0U));
  out.bytes(query.question);
  if (answer != nullptr)
    write_records(*answer, size, reply.pointer_shift, read_u16(query.message.data()), out);
  if (query.has_edns) write_edns(query, reply, options, out);
  return static_cast<std::size_t>(out.at() - to);
}

}  // namespace meridian::dns

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/dns/query.h"
#include "lib/dns/record.h"

namespace meridian::dns {

// The records that follow the question in a DNS response, in wire format. Built once and sent to many
// clients.
struct EncodedRecordSections {
  std::string records;
  std::uint16_t answers = 0;
  std::uint16_t authority = 0;
  std::uint16_t additional = 0;  // number of additional records, excluding the EDNS OPT record

  // Offsets of the compression pointers in `records` (RFC 1035 section 4.1.4), which must be adjusted for a
  // longer question.
  std::vector<std::uint16_t> pointers;
  // Number of A or AAAA records at the start of `records` whose order is rotated between replies, because
  // some clients only try the first address. A reply omits those that do not fit. Use only if all
  // records are addresses of the same family.
  std::uint16_t rotated_records = 0;
  // Size of the additional section if it is optional, and 0 if it is required. A reply omits an optional
  // section if it would otherwise be truncated (RFC 2181 section 9).
  std::size_t optional_bytes = 0;
};

// Builds the DNS answer for one query name, with name compression. The answer for a wildcard can be reused
// for every matching query name, by adjusting its compression pointers by DnsReply::pointer_shift.
class AnswerBuilder {
 public:
  explicit AnswerBuilder(const DomainName& question);

  // Add the records in section order: answer, authority, additional.
  AnswerBuilder& add_answer(const ResourceRecord& record) { return add(record, answer_.answers); }
  AnswerBuilder& add_authority(const ResourceRecord& record) { return add(record, answer_.authority); }
  AnswerBuilder& add_additional(const ResourceRecord& record) { return add(record, answer_.additional); }
  // Adds an additional record that may be omitted to avoid truncation. Do not mix optional and required
  // additional records.
  AnswerBuilder& add_optional_additional(const ResourceRecord& record);
  EncodedRecordSections finish() { return std::move(answer_); }

 private:
  AnswerBuilder& add(const ResourceRecord& record, std::uint16_t& count);
  void append_name(std::string_view wire);

  const std::size_t begin_;  // offset of the first record in the message
  const bool is_wildcard_;
  EncodedRecordSections answer_;
  // Message offset of each name written, for compression.
  std::map<std::string, std::size_t, std::less<>> name_offsets_;
};

// The contents of a DNS response, except the question, which is copied from the query.
struct DnsReply {
  Rcode rcode = Rcode::kNoError;
  bool is_authoritative = false;
  bool is_truncated = false;                      // sets the TC flag, so that the client retries over TCP
  const EncodedRecordSections* answer = nullptr;  // nullptr if the reply has no records

  // Offset to add to the compression pointers in `answer`. Nonzero if `answer` was built for a wildcard name
  // and is reused for a longer query name. It then equals the difference between the two names' lengths.
  std::size_t pointer_shift = 0;
  std::uint8_t scope = 0;            // client subnet scope prefix length (RFC 7871)
  std::string_view server_cookie{};  // DNS server cookie (RFC 7873); empty if none is sent
};

// Writes the response and returns its size. If the records exceed `capacity` (at least kMinUdpBytes), omits
// them and sets the TC flag so that the client retries over TCP.
std::size_t serialize_reply(const DnsQuery& query, const DnsReply& reply, std::size_t capacity, char* to);
// Returns true if the message has the TC (truncated) flag set.
inline bool is_truncated(const char* message) { return (message[2] & 2) != 0; }

}  // namespace meridian::dns

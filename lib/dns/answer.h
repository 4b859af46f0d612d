#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "lib/dns/query.h"
#include "lib/dns/record.h"

namespace meridian::dns {

// The records of an answer as messages have them behind the question: made once, then sent to many clients.
struct Answer {
  std::string records;
  std::uint16_t answers = 0;
  std::uint16_t authority = 0;
  std::uint16_t additional = 0;  // without that of EDNS
  // Where `records` points to earlier names (RFC 1035 section 4.1.4). A longer question moves these names.
  std::vector<std::uint16_t> pointers;
  // For an answer that has only addresses of one kind: this many at its beginning take turns in coming first,
  // as some clients never try another one.
  std::uint16_t rotated_records = 0;
  // The size of the additional section if a reply may omit it to avoid truncation (RFC 2181 section 9).
  std::size_t optional_bytes = 0;
};

// Makes an answer to a question for one name, with its names compressed. The answer for a wildcard fits every
// name that the wildcard matches: its owner stays the question's name under Reply::moved.
class AnswerBuilder {
 public:
  explicit AnswerBuilder(const Name& question);

  // First all answers, then all of the authority section, then the additional records.
  AnswerBuilder& add_answer(const Record& record) { return add(record, answer_.answers); }
  AnswerBuilder& add_authority(const Record& record) { return add(record, answer_.authority); }
  AnswerBuilder& add_additional(const Record& record) { return add(record, answer_.additional); }
  // An additional record that clients can do without. An answer has only these or only required ones.
  AnswerBuilder& add_optional_additional(const Record& record);
  Answer finish() { return std::move(answer_); }

 private:
  AnswerBuilder& add(const Record& record, std::uint16_t& count);
  void append_name(std::string_view wire);

  const std::size_t begin_;  // of the records in the message
  const bool is_wildcard_;
  Answer answer_;
  std::map<std::string, std::size_t, std::less<>> name_offsets_;  // of names in the message
};

// The content of a reply besides the question.
struct Reply {
  Rcode rcode = Rcode::kNoError;
  bool is_authoritative = false;
  bool is_truncated = false;         // the client is to ask again by TCP
  const Answer* answer = nullptr;    // nullptr: no records
  std::size_t pointer_shift = 0;     // by how much the question is longer than the one of the AnswerBuilder
  std::uint8_t scope = 0;            // the prefix of the networks that get the same answer (RFC 7871)
  std::string_view server_cookie{};  // empty: none
};

// Writes the message and returns its size. Records that do not fit into `room` (at least kLeastUdpBytes) are
// left out, and the client is told to ask again by TCP.
std::size_t write_reply(const Query& query, const Reply& reply, std::size_t capacity, char* to);
// Whether a message tells the client to ask again by TCP.
inline bool is_truncated(const char* message) { return (message[2] & 2) != 0; }

}  // namespace meridian::dns

#pragma once

#include "lib/http/bad_message.h"
#include "lib/http/http1.h"

// The field lines of a header or trailer section (RFC 9112 section 5), for the parsers of this folder.
namespace meridian::http {

// How white space before a colon is handled: a proxy removes it from a response (RFC 9112 section 5.1), and
// refuses a request that has it.
enum class SpaceBeforeColon : bool { kRefuse, kRemove };

struct FieldsResult {
  ParseState state = ParseState::kNeedMore;
  BadMessage bad = BadMessage::kBadName;  // when bad
  const char* end = nullptr;              // behind the empty line, when done
};

// Parses lines up to and with the empty one, adding to `fields`.
FieldsResult parse_fields(const char* begin, const char* end, const HeadLimits& limits,
                          SpaceBeforeColon space, FieldList& fields);

// The reason why parsing stopped at *p, which is not a CR before a LF; kNeedMore when the next byte must
// decide.
FieldsResult error_at_byte(const char* p, const char* end);

inline ParseResult parse_error_result(BadMessage reason) {
  return {ParseState::kBad, 0, status_of(reason), token_of(reason)};
}

}  // namespace meridian::http

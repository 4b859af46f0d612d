#pragma once

#include "lib/http/bad_message.h"
#include "lib/http/http1.h"

// Parses the field lines of a header or trailer section (RFC 9112 section 5). Internal to this module's
// parsers.
namespace meridian::http {

// How white space before a colon is handled: a proxy removes it from a response (RFC 9112 section 5.1), and
// refuses a request that has it.
enum class SpaceBeforeColon : bool { kRefuse, kRemove };

struct FieldsResult {
  ParseState state = ParseState::kNeedMore;
  BadMessage bad = BadMessage::kBadName;  // set if `state` is kBad
  const char* end = nullptr;              // points past the empty line if `state` is kDone
};

// Parses field lines up to and including the empty line, and adds them to `fields`.
FieldsResult parse_fields(const char* begin, const char* end, const HeadLimits& limits,
                          SpaceBeforeColon space, FieldList& fields);

// Returns the error for the unexpected byte at `p`, which must not start a CRLF. Returns kNeedMore if the
// result depends on the next byte.
FieldsResult error_at_byte(const char* p, const char* end);

inline ParseResult parse_error_result(BadMessage reason) {
  return {ParseState::kBad, 0, status_of(reason), token_of(reason)};
}

}  // namespace meridian::http

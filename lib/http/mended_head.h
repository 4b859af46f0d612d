#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lib/http/http1.h"

// Heads of responses that break the grammar and yet mean one thing only, as other proxies take them (RFC 9112
// sections 2.2 and 5.2): lines that end with LF alone, folded lines, control characters in a value, and lines
// that are no field. A request with any of these is refused.
namespace meridian::http {

struct HeadRepairResult {
  ParseState state = ParseState::kNeedMore;  // kBad: it cannot be mended
  std::size_t consumed = 0;                  // bytes of the head as it came, when done
  std::size_t dropped = 0;                   // lines that were no field
};

// Writes the head at the start of `bytes`, which parse_response_head() has `refused`, into `to` in such a way
// that it can be parsed. Nothing that concerns the length of the message is guessed.
HeadRepairResult repair_response_head(std::string_view bytes, const ParseResult& parse_error,
                                      const HeadLimits& limits, std::string& to);

}  // namespace meridian::http

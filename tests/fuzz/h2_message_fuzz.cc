#include <algorithm>
#include <cstdint>
#include <string_view>

#include "lib/base/check.h"
#include "lib/http/h2/message_validator.h"

// Input: one byte that selects the kind of message, then lines. "NAME VALUE" is a header field, an empty line
// ends a header block, and a line that starts with "=" is body data. An accepted field must be safe to
// forward in HTTP/1.1, and an accepted body must not precede its headers.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using Validator = meridian::http::h2::MessageValidator;
  if (size == 0) return 0;
  Validator validator(static_cast<Validator::Kind>(data[0] % 3));
  std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  bool has_header_block = false;
  while (!rest.empty()) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    if (line.empty()) {
      if (!validator.on_fields_end(rest.empty())) return 0;
      has_header_block = true;
    } else if (line.front() == '=') {
      if (!validator.on_data(line.size() - 1)) return 0;
      CHECK(has_header_block);
    } else {
      const std::string_view name = line.substr(0, line.find(' '));
      const std::string_view value = line.substr(std::min(name.size() + 1, line.size()));
      if (validator.on_field(name, value) == Validator::FieldResult::kMalformed) return 0;
      CHECK(!name.empty() && name != "transfer-encoding" && name != "connection");
      CHECK(line.find_first_of(std::string_view("\r\0", 2)) == std::string_view::npos);
    }
  }
  CHECK(!validator.is_valid_at_end_of_stream() || has_header_block);
  return 0;
}

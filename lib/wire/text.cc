#include "lib/wire/text.h"

#include <algorithm>

#include "lib/wire/json.h"

namespace meridian::wire {

std::string truncate_utf8(std::string_view text, std::size_t max_bytes) {
  std::string fits(text);
  if (!is_utf8(text)) {
    for (char& c : fits) {
      if (static_cast<unsigned char>(c) >= 0x80) c = '?';
    }
  }
  if (fits.size() <= max_bytes) return fits;
  while (max_bytes > 0 && is_utf8_continuation(fits[max_bytes])) --max_bytes;
  fits.resize(max_bytes);
  return fits;
}

std::string_view consume_until(std::string_view separator, std::string_view& text) {
  const std::size_t end = std::min(text.find(separator), text.size());
  const std::string_view first = text.substr(0, end);
  text.remove_prefix(std::min(end + separator.size(), text.size()));
  return first;
}

}  // namespace meridian::wire

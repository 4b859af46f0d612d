#include "lib/base/json_string.h"

#include <algorithm>
#include <array>

namespace meridian {
namespace {

void append_json_escape(unsigned char c, std::string& to) {
  constexpr std::string_view kShort = "\"\\\b\f\n\r\t";
  constexpr std::string_view kLetters = "\"\\bfnrt";
  constexpr std::string_view kHex = "0123456789abcdef";
  const std::size_t at = kShort.find(static_cast<char>(c));
  to += '\\';
  if (at != std::string_view::npos) {
    to += kLetters[at];
  } else {
    to.append("u00") += kHex[c >> 4U];
    to += kHex[c & 15U];
  }
}

constexpr bool needs_no_json_escape(char c) { return c >= 0x20 && c < 0x7F && c != '"' && c != '\\'; }

}  // namespace

std::size_t utf8_character_length(std::string_view text, std::size_t at) {
  const auto byte = [&](std::size_t i) {
    return at + i < text.size() ? static_cast<unsigned char>(text[at + i]) : 0U;
  };
  const auto follows = [&](std::size_t i, unsigned least = 0x80, unsigned max_value = 0xBF) {
    return byte(i) >= least && byte(i) <= max_value;
  };
  const unsigned first = byte(0);
  if (first < 0x80) return 1;
  if (first >= 0xC2 && first <= 0xDF) return follows(1) ? 2 : 0;
  if (first == 0xE0) return follows(1, 0xA0) && follows(2) ? 3 : 0;
  if (first == 0xED) return follows(1, 0x80, 0x9F) && follows(2) ? 3 : 0;
  if (first >= 0xE1 && first <= 0xEF) return follows(1) && follows(2) ? 3 : 0;
  if (first == 0xF0) return follows(1, 0x90) && follows(2) && follows(3) ? 4 : 0;
  if (first >= 0xF1 && first <= 0xF3) return follows(1) && follows(2) && follows(3) ? 4 : 0;
  if (first == 0xF4) return follows(1, 0x80, 0x8F) && follows(2) && follows(3) ? 4 : 0;
  return 0;
}

bool needs_json_escapes(std::string_view text) {
  static constexpr std::array<bool, 256> kIsPlain = [] {
    std::array<bool, 256> table{};
    for (std::size_t i = 0; i < table.size(); ++i) table[i] = needs_no_json_escape(static_cast<char>(i));
    return table;
  }();
  return !std::all_of(text.begin(), text.end(),
                      [](char c) { return kIsPlain[static_cast<unsigned char>(c)]; });
}

void append_json_quoted(std::string_view text, std::string& to) {
  to += '"';
  std::size_t at = 0;
  while (at < text.size()) {
    const auto* const plain_end = std::find_if_not(text.begin() + at, text.end(), needs_no_json_escape);
    const auto plain = static_cast<std::size_t>(plain_end - text.begin());
    to.append(text.substr(at, plain - at));
    at = plain;
    if (at == text.size()) break;
    const auto c = static_cast<unsigned char>(text[at]);
    const std::size_t length = utf8_character_length(text, at);
    if (c < 0x80) {
      append_json_escape(c, to);
    } else {
      to.append(length == 0 ? std::string_view("\xEF\xBF\xBD") : text.substr(at, length));
    }
    at += std::max<std::size_t>(length, 1);
  }
  to += '"';
}

}  // namespace meridian

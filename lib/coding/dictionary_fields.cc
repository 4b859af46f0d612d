#include "lib/coding/dictionary_fields.h"

#include <algorithm>

#include "lib/base/digest.h"

namespace meridian::coding {
namespace {

// Maximum length of a dictionary id (RFC 9842 section 2.1.3).
constexpr std::size_t kMaxIdBytes = 1024;

bool is_dictionary_id(std::string_view target) {
  return target.starts_with('/') && target.size() <= kMaxIdBytes &&
         std::all_of(target.begin(), target.end(),
                     [](char c) { return c > ' ' && c < 0x7f && c != '"' && c != '\\'; });
}

Digest to_digest(std::string_view bytes) {
  Digest digest = {};
  std::copy_n(bytes.begin(), digest.size(), digest.begin());
  return digest;
}

// Returns the field value without its enclosing `delimiter` characters, or "" if it is not enclosed.
std::string_view enclosed_by(char delimiter, const http::Field* field) {
  const std::string_view value = field == nullptr ? std::string_view() : field->value;
  const bool is_enclosed = value.size() >= 2 && value.front() == delimiter && value.back() == delimiter;
  return is_enclosed ? value.substr(1, value.size() - 2) : std::string_view();
}

}  // namespace

Digest sha256_digest(std::string_view bytes) { return to_digest(sha256(bytes)); }

bool is_dictionary_pattern(std::string_view pattern) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/*-._~%@,=";
  return is_dictionary_id(pattern) && pattern.find_first_not_of(kAllowed) == std::string_view::npos &&
         pattern.find("**") == std::string_view::npos;
}

void append_use_as_dictionary(std::string_view pattern, std::string_view target, std::string& lines) {
  if (!is_dictionary_id(target)) return;
  lines.append(kUseAsDictionary).append(": match=\"").append(pattern);
  lines.append("\", id=\"").append(target).append("\"\r\n");
}

std::optional<OfferedDictionary> parse_offered_dictionary(const http::FieldList& request) {
  const std::string_view encoded = enclosed_by(':', request.find(kAvailableDictionary));
  if (encoded.empty()) return std::nullopt;
  const std::optional<std::string> digest = from_base64(encoded);
  const std::string_view target = enclosed_by('"', request.find("Dictionary-ID"));
  if (!digest || digest->size() != Digest().size() || !is_dictionary_id(target)) return std::nullopt;
  return OfferedDictionary{to_digest(*digest), target};
}

}  // namespace meridian::coding

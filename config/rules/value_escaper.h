#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "config/rules/syntax_scanner.h"
#include "config/rules/template_place.h"

namespace meridian::config {

// A value that a template inserts.
struct TemplateValue {
  enum class Kind : std::uint8_t {
    kText,
    kCookie,
    kResponse,  // a header of the origin
    kHost,      // or a scheme
    kPath,      // the last four are percent-encoded already
    kCapture,
    kQuery,
    kQueryOfPath,  // the query in "{path}{query}"
  };
  std::string_view text;
  Kind kind = Kind::kText;
  // True if the text has the syntax of the header in which it lands, because it is a copy of such a header.
  bool is_header_copy = false;
  // The replacements of the value's filters. One that is an escape sequence of the place is not escaped
  // again.
  std::span<const std::string> replacements = {};
};

// Appends values to a text, each encoded for the construct in which the text ends at that moment
// (docs/serve/rewrites.md). The caller appends the literal text between the values itself.
class ValueEscaper {
 public:
  // The text begins at the present end of `to`.
  ValueEscaper(TemplatePlace place, std::string& to)
      : place_(place), to_(to), begin_(to.size()), scanned_(begin_), markup_(place == TemplatePlace::kXml) {}

  void append(const TemplateValue& value);

 private:
  [[gnu::noinline]] void append_encoded(const TemplateValue& value);
  void scan();
  void append_to_header(const TemplateValue& value);
  void append_to_markup(const TemplateValue& value);
  std::string_view text_from(std::size_t offset) const { return std::string_view(to_).substr(offset); }

  TemplatePlace place_;
  std::string& to_;
  std::size_t begin_, scanned_;  // offsets in `to_`
  MarkupScanner markup_;
  ScriptScanner script_;
  char closer_ = 0;              // in a header: the character that ends the open quoted string or <URL>
  std::size_t member_ = begin_;  // in a header: the offset of the current list member, parameter or URL
};

}  // namespace meridian::config

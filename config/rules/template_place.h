#pragma once

#include <cstdint>
#include <string_view>

namespace meridian::config {

// The syntax in which a template's result lands. ValueEscaper encodes values for it.
enum class TemplatePlace : std::uint8_t {
  kUrl,         // the target of a request to the origin
  kRedirect,    // a URL that a client resolves
  kHeader,      // a header of unknown syntax
  kParameters,  // likewise, but its template has "," or ";"
  kList,        // tokens, parameters, quoted strings and <URL>
  kPolicy,      // Content-Security-Policy
  kCookie,
  kRefresh,
  kText,  // the first of the places in bodies
  kOtherText,
  kMarkup,
  kXml,
  kJson,
  kScript,
  kStyle,
  kOpaque,  // any punctuation may have a meaning
};
inline bool is_url_place(TemplatePlace place) { return place <= TemplatePlace::kRedirect; }
inline bool is_header_place(TemplatePlace place) {
  return !is_url_place(place) && place < TemplatePlace::kText;
}

// `value` is the header's template.
TemplatePlace place_of_header_value(std::string_view name, std::string_view value);
// `header_lines` are those that the client receives, after all edits. An ESI fragment lands in a page.
TemplatePlace place_of_body(std::string_view header_lines, bool is_fragment = false);

}  // namespace meridian::config

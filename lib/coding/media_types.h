#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

// Classifies media types and file names by whether compression pays.
namespace meridian::coding {

enum class TypeClass : std::uint8_t {
  kCompressible,  // a built-in or configured type
  kUnknown,
  kOpaque,    // application/octet-stream or no type: often an archive, sometimes raw data
  kExcluded,  // compressed already, a streaming protocol, or excluded by the configuration
};
// Classifies a Content-Type. `patterns` is the site's `compress_types`; see is_type_pattern().
TypeClass classify_type(std::string_view content_type, std::span<const std::string> patterns);

// Returns true for "*/*", and for "type/subtype" with at most one "*", which matches any text, and an
// optional leading "!", which excludes the type.
bool is_type_pattern(std::string_view pattern);

// Returns true if the request target names a page, a script, a style sheet or an API resource: its last
// segment has the extension of such a text, or no extension.
bool is_web_text_target(std::string_view target);

// Returns true if the request target names a gzip file, which its client expects to get compressed.
bool is_gzip_file_target(std::string_view target);

}  // namespace meridian::coding

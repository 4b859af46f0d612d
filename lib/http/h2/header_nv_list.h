#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <string_view>
#include <vector>

namespace meridian::http::h2 {

// The header fields of one HEADERS frame in nghttp2's format. Holds only views; nghttp2 copies them and
// lowercases the names when the frame is submitted.
class HeaderNvList {
 public:
  void clear() { fields_.clear(); }
  void add(std::string_view name, std::string_view value);
  // Adds a header block (see append_field()), omitting the fields that HTTP/2 forbids (RFC 9113 section
  // 8.2.2). Returns the Content-Type value, or "".
  std::string_view add_header_block(std::string_view block);

  const nghttp2_nv* data() const { return fields_.data(); }
  std::size_t size() const { return fields_.size(); }

 private:
  std::vector<nghttp2_nv> fields_;
};

// Returns this thread's reusable list, cleared. Valid until the next call.
HeaderNvList& scratch_header_list();

}  // namespace meridian::http::h2

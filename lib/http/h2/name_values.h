#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <string_view>
#include <vector>

namespace meridian::http::h2 {

// The fields of one HEADERS frame, as nghttp2 takes them. The list holds views. nghttp2 copies them, and
// puts names in lower case, when the frame is submitted.
class HeaderNvList {
 public:
  void clear() { fields_.clear(); }
  void add(std::string_view name, std::string_view value);
  // Adds a block of field lines (see append_field), except those that HTTP/2 forbids (RFC 9113 section
  // 8.2.2). Returns the value of Content-Type, if the block has one.
  std::string_view add_block(std::string_view block);

  const nghttp2_nv* data() const { return fields_.data(); }
  std::size_t size() const { return fields_.size(); }

 private:
  std::vector<nghttp2_nv> fields_;
};

// An empty list that reuses the memory of this thread's last one. Valid until the next call.
HeaderNvList& scratch_header_list();

}  // namespace meridian::http::h2

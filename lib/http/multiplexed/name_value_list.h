#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/http/lowercase_field_name.h"
#include "lib/http/message.h"
#include "lib/http/multiplexed/stream_framing.h"

namespace meridian::http {

// The fields of one HEADERS frame as an array of nghttp2_nv or nghttp3_nv. The list holds only views. Both
// libraries copy them and lowercase the names when the frame is submitted.
template <class NameValue>
class NameValueList {
 public:
  // Returns this thread's reusable list, cleared. It is valid until the next call.
  static NameValueList& scratch() {
    thread_local NameValueList list;
    list.clear();
    return list;
  }

  void clear() { fields_.clear(); }
  void add(std::string_view name, std::string_view value) {
    const auto bytes = [](std::string_view text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    fields_.push_back({bytes(name), bytes(value), name.size(), value.size(), 0});
  }
  // Adds a header block (see append_field()) without its connection-specific fields (RFC 9113 section
  // 8.2.2). Returns the Content-Type value, or "".
  std::string_view add_header_block(std::string_view block) {
    constexpr FieldIdSet kOfConnection = {FieldId::kConnection, FieldId::kKeepAlive,
                                          FieldId::kProxyConnection, FieldId::kTransferEncoding,
                                          FieldId::kUpgrade};
    std::string_view content_type;
    for (std::size_t colon = block.find(':'); colon != std::string_view::npos; colon = block.find(':')) {
      const std::size_t end = std::min(block.find('\r', colon), block.size());
      const std::string_view name = block.substr(0, colon);
      const std::string_view value = trim(block.substr(colon + 1, end - colon - 1));
      block.remove_prefix(std::min(end + 2, block.size()));
      const FieldId id = field_id(name);
      if (id == FieldId::kContentType) content_type = value;
      if (id == FieldId::kOther)
        add(name, value);
      else if (!kOfConnection.has(id))
        add_with_static_name(lowercase_field_name(id), value);
    }
    return content_type;
  }
  // Adds all fields of a response head. Returns the Content-Type value, or "".
  std::string_view add_response_head(const StreamFraming::Head& head) {
    add_with_static_name(":status", write_number(static_cast<std::uint64_t>(head.status), status_));
    std::string_view type;
    for (const std::string_view block : head.blocks) {
      if (const std::string_view named = add_header_block(block); !named.empty()) type = named;
    }
    if (head.length) add_with_static_name("content-length", write_number(*head.length, length_));
    return type;
  }

  const NameValue* data() const { return fields_.data(); }
  std::size_t size() const { return fields_.size(); }

 private:
  // The value of NGHTTP2_NV_FLAG_NO_COPY_NAME and of NGHTTP3_NV_FLAG_NO_COPY_NAME.
  static constexpr std::uint8_t kNoCopyName = 0x02;

  // The libraries neither copy nor lowercase such a name.
  void add_with_static_name(std::string_view name, std::string_view value) {
    add(name, value);
    fields_.back().flags = kNoCopyName;
  }

  using Digits = std::array<char, 20>;
  static std::string_view write_number(std::uint64_t number, Digits& to) {
    return {to.data(), std::to_chars(to.data(), to.data() + to.size(), number).ptr};
  }

  std::vector<NameValue> fields_;
  Digits status_{};
  Digits length_{};
};

}  // namespace meridian::http

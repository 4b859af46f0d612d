#include "lib/http/h2/header_nv_list.h"

#include <algorithm>
#include <cstdint>

#include "lib/http/message.h"

namespace meridian::http::h2 {

void HeaderNvList::add(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  fields_.push_back({bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE});
}

std::string_view HeaderNvList::add_header_block(std::string_view block) {
  constexpr FieldIdSet kOfConnection = {FieldId::kConnection, FieldId::kKeepAlive, FieldId::kProxyConnection,
                                        FieldId::kTransferEncoding, FieldId::kUpgrade};
  std::string_view content_type;
  for (std::size_t colon = block.find(':'); colon != std::string_view::npos; colon = block.find(':')) {
    const std::size_t end = std::min(block.find('\r', colon), block.size());
    const std::string_view name = block.substr(0, colon);
    const std::string_view value = trim(block.substr(colon + 1, end - colon - 1));
    block.remove_prefix(std::min(end + 2, block.size()));
    const FieldId id = field_id(name);
    if (id == FieldId::kContentType) content_type = value;
    if (!kOfConnection.has(id)) add(name, value);
  }
  return content_type;
}

HeaderNvList& scratch_header_list() {
  thread_local HeaderNvList list;
  list.clear();
  return list;
}

}  // namespace meridian::http::h2

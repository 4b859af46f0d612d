#pragma once

#include <algorithm>
#include <iterator>
#include <string_view>

#include "lib/http/message.h"

namespace meridian::edge {

// Response headers, besides Surrogate-Key and Cache-Tag, in which web applications' cache plugins list purge
// tags. Tags are separated by spaces or commas.
inline constexpr std::string_view kPluginTagFields[] = {"Cache-Tags", "Purge-Cache-Tags", "X-Cache-Tags",
                                                        "X-Magento-Tags", "xkey"};

inline bool is_plugin_tag_field(const http::Field& field) {
  return field.id == http::FieldId::kOther &&
         std::any_of(std::begin(kPluginTagFields), std::end(kPluginTagFields),
                     [&](std::string_view name) { return http::equals_ignoring_case(field.name, name); });
}

}  // namespace meridian::edge

#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/message.h"

namespace meridian::edge {

// Response headers, besides Surrogate-Key and Cache-Tag, in which web applications' cache plugins list purge
// tags. Tags are separated by spaces or commas.
inline constexpr std::string_view kPluginTagFields[] = {"Cache-Tags", "Purge-Cache-Tags", "X-Cache-Tags",
                                                        "X-Magento-Tags", "xkey"};

// Returns true for one of these headers, or for one in `configured`, the site's `cache.tag_headers`.
inline bool is_further_tag_field(const http::Field& field, const std::vector<std::string>& configured) {
  const auto is_it = [&](std::string_view name) { return http::equals_ignoring_case(field.name, name); };
  return (field.id == http::FieldId::kOther && std::ranges::any_of(kPluginTagFields, is_it)) ||
         std::ranges::any_of(configured, is_it);
}

}  // namespace meridian::edge

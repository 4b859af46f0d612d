#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "control-plane/api/problem.h"
#include "lib/wire/json.h"

namespace meridian::control {

// The part of a list that a client wants: `limit` members after the one that `after` names, in the order of
// names.
struct Paging {
  std::string after;
  std::size_t limit = 0;
  bool is_malformed = false;
};
inline constexpr std::size_t kMaxListed = 1000;
Paging parse_paging(std::string_view query);
// The answer to a malformed query.
ApiResponse invalid_paging_response();

// Ends the object of a page: writes "more", and "next" when there is more.
void end_page(bool has_more, std::string_view last, wire::JsonWriter& to);

// Adds a Link field (RFC 8288) to the following page: the same query with another `after`.
void add_next_page_link(std::string_view path, std::string_view query, std::string_view after,
                        ApiResponse& answer);

}  // namespace meridian::control

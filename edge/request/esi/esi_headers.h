#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/http/message.h"

// The response headers that ESI reads and writes, as pure functions.
namespace meridian::edge {

// The evidence in a response's headers that its body has ESI markup.
enum class EsiLikelihood : std::uint8_t {
  kNone,  // not text, or declared as a stream
  kText,  // text other than HTML
  kPage,  // HTML, or any type that Surrogate-Control marks
};
EsiLikelihood classify_for_esi(const http::FieldList& response);

// The restrictions on downstream caches of one or several parts of a page.
class EsiCachePolicy {
 public:
  // Adds the restrictions of a response. One without an explicit lifetime has lifetime 0.
  void add_response(const http::FieldList& response, std::int64_t age_s, std::int64_t now_s);
  void add_policy(const EsiCachePolicy& other);
  void make_private() { is_private_ = true; }
  void forbid_storing() { is_private_ = is_no_store_ = true; }
  bool is_private() const { return is_private_; }
  // Appends Cache-Control and Vary. Requires at least one response.
  void append_header_lines(std::string& to) const;
  // Removes all restrictions, and keeps the allocated memory.
  void reset();

 private:
  void add_vary(std::string_view names);

  std::int64_t browser_ttl_s_ = INT64_MAX;
  std::int64_t shared_ttl_s_ = INT64_MAX;
  bool is_private_ = false;
  bool is_no_store_ = false;
  bool must_revalidate_ = false;
  bool forbids_transform_ = false;
  std::string vary_;
};

// Appends the headers of an assembled page: those of its template that still apply, `date` and `policy`.
void append_esi_page_headers(const http::FieldList& template_headers, const EsiCachePolicy& policy,
                             std::string_view date, std::string& to);

}  // namespace meridian::edge

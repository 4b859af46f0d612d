#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "config/edge_config.h"
#include "lib/http/message.h"

namespace meridian::edge {

// The headers that the final response of a fetch inherits from the responses that `on_response` has
// discarded. Those responses have decided what the client gets, so their restrictions on caching must hold
// for the result.
class InheritedHeaders {
 public:
  explicit InheritedHeaders(const config::CachePolicyConfig& cache) : cache_(cache) {}

  // Keeps Vary and the purge tags.
  void add_discarded(const http::FieldList& response);
  // For a response that names a file to send, as with X-Accel-Redirect. It also supplies the cache
  // directives, the cookies and the media type.
  void add_file_reference(const http::FieldList& response);
  // For a followed redirect. The result is shared only among those who would get the same redirect, and for
  // no longer than a lifetime that the redirect states.
  void add_redirect(const http::FieldList& response, const http::FieldList& request, std::int64_t now_s);
  void forbid_storing() { replace_directives("no-store"); }
  // Sets whether the next response comes from a server outside the site, whose cookies are dropped.
  void set_foreign(bool is_foreign) { is_foreign_ = is_foreign; }

  // Edits the final response, whose fields then point into this object. Call once.
  void apply_to(http::ResponseHead& response, std::int64_t now_s);

 private:
  void add_cookies(const http::FieldList& response);
  void replace_directives(std::string_view cache_control);
  void limit_lifetime(const http::FieldList& response, std::int64_t now_s);

  const config::CachePolicyConfig& cache_;
  std::string lines_;                      // added to the response
  std::string file_lines_;                 // replace the lines of the same names in a successful response
  std::optional<std::string> directives_;  // replace the response's cache directives
  std::optional<std::int64_t> max_lifetime_s_;
  bool names_file_ = false;
  bool is_foreign_ = false;
};

}  // namespace meridian::edge

#pragma once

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
  // For a followed redirect. The result is shared only among those who would get the same redirect.
  void add_redirect(const http::FieldList& response, const http::FieldList& request);

  // Edits the final response, whose fields then point into this object.
  void apply_to(http::FieldList& response) const;

 private:
  const config::CachePolicyConfig& cache_;
  std::string lines_;
  http::FieldIdSet replaced_;
  bool replaces_disposition_ = false;
};

}  // namespace meridian::edge

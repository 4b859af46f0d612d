#pragma once

#include <array>
#include <string>
#include <string_view>

#include "config/rules/template_place.h"
#include "edge/sites/site_table.h"
#include "lib/base/error.h"
#include "lib/http/message.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// An error response made by the edge: what went wrong, on which side, and the request id.
struct ErrorPage {
  // `place` follows from the final headers, because a site may replace Content-Type.
  std::string body(config::TemplatePlace place) const;

  std::string block;      // serialized response headers
  std::string_view text;  // with placeholders
  std::array<std::pair<std::string_view, std::string>, 5> values;
};

// Builds an error page: HTML for browsers, plain text for others. A site may supply its own page for a status
// (502.html) or a status class (5xx.html), in which {status}, {reason}, {side}, {message} and {request_id}
// are substituted. `site` is nullptr if it is not known yet.
ErrorPage make_error_page(int status, const Error& error, const std::string& request_id,
                          const http::FieldList& request, const Site* site);

// Returns the error message for the client. An origin's addresses and other details go only to the log.
std::string client_error_message(const Error& error);

// Returns the value of the Allow header for a 405.
std::string allow_header_value(const Site* site);

stats::Side fault_label_for_error_source(ErrorSource source);

// Returns the HTTP status code that reports this error to a client.
int http_status_for_error(const Error& error);

}  // namespace meridian::edge

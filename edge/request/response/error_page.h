#pragma once

#include <string>

#include "edge/sites/site_table.h"
#include "lib/base/error.h"
#include "lib/http/message.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// An error response made by the edge: what went wrong, on which side, and the request id.
struct ErrorPage {
  std::string block;  // field lines
  std::string body;
};

// HTML for browsers, plain text for others. A site may bring its own page for a status: 502.html, or 5xx.html
// for a class, in which {status}, {reason}, {side}, {message} and {request_id} are filled in. `site` is
// nullptr before it is known.
ErrorPage make_error_page(int status, const Error& error, const std::string& request_id,
                          const http::FieldList& request, const Site* site);

// The message for the client. Addresses and other particulars of an origin are for the log alone.
std::string client_error_message(const Error& error);

// The value of Allow for a 405.
std::string allowed_methods(const Site* site);

stats::Side fault_side(ErrorSource source);

// The status of the answer that tells a client of this failure.
int http_status_for_error(const Error& error);

}  // namespace meridian::edge

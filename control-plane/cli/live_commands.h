#pragma once

#include <string>

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"
#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::cli {

// Prints requests as the fleet's edges answer them.
[[nodiscard]] Result<void> show_requests(ApiSession& session, const Options& options);
// Prints the most frequent URLs, errors or clients: on a terminal as they change, else once.
[[nodiscard]] Result<void> show_top(ApiSession& session, const Options& options);

// A request as one line, with columns of fixed width.
std::string format_request_row(const wire::Json& request);
std::string request_table_header();
// A top as a table.
std::string format_top_table(const wire::Json& top);
// The edges that do not answer, and why, in a sentence; "": all do.
std::string describe_missing_edges(const wire::Json& edges);

}  // namespace meridian::cli

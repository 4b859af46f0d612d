#pragma once

#include <cstdint>
#include <string>

#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"

namespace meridian::cli {

// `meridian purge`: appends the purge to the log; on request waits until every edge has applied it, and
// verifies that.
[[nodiscard]] Result<void> run_purge(ApiSession& session, const Options& options);

// `meridian purge status`: which edges have applied an entry. An error when one has not.
[[nodiscard]] Result<void> show_purge_status(ApiSession& session, const Options& options);

// The body of POST /v1/purges. An error when the options name no target, or contradict one another.
// `challenge`: see wire::Purge; may be empty.
[[nodiscard]] Result<std::string> purge_body(const Options& options, const std::string& challenge = "");

// Waits until every edge has applied the entry, and a moment for their counts, or until the session's time is
// over. On a terminal, draws a progress bar for each region. Returns the latest receipt.
[[nodiscard]] Result<wire::Json> wait_for_receipt(ApiSession& session, const Options& options,
                                                  std::uint64_t seq);
bool is_receipt_complete(const wire::Json& receipt);

// A receipt of the API as text: a line for each edge.
std::string format_purge_receipt(const wire::Json& receipt, bool is_soft);
// The progress of each region: "eu  [#####.....]  5 of 10 edges, 12 objects".
std::string region_progress_bars(const wire::Json& receipt);
// The edges that have not applied the entry, with their states: "fra-1 (late), ams-1 (unreachable)".
std::string format_pending_edges(const wire::Json& receipt);

}  // namespace meridian::cli

#pragma once

#include <span>
#include <string>
#include <vector>

#include "lib/wire/json.h"

namespace meridian::cli {

// Rows as text in columns, each as wide as its widest cell; the first row is the head. Control characters,
// which a name may hold, are shown as '?', so that no text can drive the terminal.
std::string format_table(const std::vector<std::vector<std::string>>& rows);

// One row with columns of fixed width, for output without an end; the last column has the rest of the line.
std::string format_fixed_row(const std::vector<std::string>& row, std::span<const std::size_t> widths);

// An entry of the log as a row, and the head for such rows.
std::vector<std::string> log_entry_row(const wire::Json& entry);
std::vector<std::string> log_table_header();
// An entry as one line, with columns of fixed width, for `log --follow`.
std::string format_log_entry(const wire::Json& entry);

// The state as text.
std::string format_cluster_state(const wire::Json& state);

// "2026-11-21 18:40:07" in UTC.
std::string format_utc_time(std::int64_t ms);

}  // namespace meridian::cli

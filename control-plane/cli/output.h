#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// How all commands print results and report errors.
namespace meridian::cli {

// Prints to standard output, and flushes it.
void print(const std::string& text);
// Whether everything printed so far has arrived. A command with endless output stops when it has not: `head`
// closes a pipe when it has enough.
bool is_stdout_ok();
// Returns an error if the output did not reach its file, as on a full disk. A closed pipe is not an error.
[[nodiscard]] Result<void> check_stdout_errors();

Failure user_error(std::string sentence);

// A text without the characters that drive a terminal (C0, DEL and C1), each replaced by `by`.
std::string replace_control_chars(std::string_view text, char by);

// A member of an answer as text, whatever its type; "" when it is missing.
std::string json_member_text(const wire::Json& json, std::string_view name);

}  // namespace meridian::cli

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Recognises patterns that are valid but written in the syntax of another tool, so that they do not match
// what their author means. Each function returns the text of a warning, or "" if the pattern looks right. The
// warning has the correct form if there is one, and otherwise says how the pattern is read.
namespace meridian::config {

// The purpose of a path pattern decides ambiguous cases: "/.*" is usual for denying dotfiles, and "/index.*"
// for caching, but in a guard both are probably regular expressions.
enum class PathPatternPurpose : std::uint8_t { kGuard, kDeny, kOther };
// `pattern` is the text as written, before normalisation.
std::string lint_path_pattern(std::string_view pattern, PathPatternPurpose use);
// For a pattern that is refused. Returns advice such as `write "/admin/*"`, or "" if there is none.
std::string suggest_path_pattern_fix(std::string_view pattern, PathPatternPurpose use);

// The kind of an entry of the form "name" or "name=value".
enum class ConditionEntryKind : std::uint8_t { kHeader, kCookie, kQuery, kClaim };
std::string lint_condition_entry(std::string_view entry, ConditionEntryKind kind);

std::string lint_method_name(std::string_view method);

// For any other pattern in which "*" is the only wildcard.
std::string lint_wildcard_pattern(std::string_view pattern);

}  // namespace meridian::config

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Recognises patterns that are valid but written in the syntax of another tool, so that they do not match
// what their author means. Each function returns the text of a warning with the correct form, or "" if the
// pattern looks right.
namespace meridian::config {

// The purpose of a path pattern decides ambiguous cases: "/.*" is usual for denying dotfiles, and "/index.*"
// for caching, but in a guard both are probably regular expressions.
enum class PathUse : std::uint8_t { kGuard, kDeny, kOther };
// `pattern` is the text as written, before normalisation.
std::string advice_on_path(std::string_view pattern, PathUse use);

// The kind of an entry of the form "name" or "name=value".
enum class EntryKind : std::uint8_t { kHeader, kCookie, kQuery, kClaim };
std::string advice_on_entry(std::string_view entry, EntryKind kind);

std::string advice_on_method(std::string_view method);

// For any other pattern in which "*" is the only wildcard.
std::string advice_on_text(std::string_view pattern);

}  // namespace meridian::config

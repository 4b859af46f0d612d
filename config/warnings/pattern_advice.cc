#include "config/warnings/pattern_advice.h"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <utility>

#include "config/load/diagnostics.h"
#include "config/schema/values.h"
#include "config/warnings/pattern_translation.h"
#include "lib/http/h1/http1.h"
#include "lib/http/text/chars.h"
#include "lib/http/text/regex.h"
#include "lib/http/url/percent_decoding.h"

namespace meridian::config {
namespace {

constexpr std::size_t kNotFound = std::string_view::npos;
using Needles = std::initializer_list<std::string_view>;

bool contains_any(std::string_view text, Needles needles) {
  return std::any_of(needles.begin(), needles.end(),
                     [text](std::string_view needle) { return text.find(needle) != kNotFound; });
}

bool starts_with_any(std::string_view text, Needles needles) {
  return std::any_of(needles.begin(), needles.end(),
                     [text](std::string_view needle) { return text.starts_with(needle); });
}

bool ends_with_any(std::string_view text, Needles needles) {
  return std::any_of(needles.begin(), needles.end(),
                     [text](std::string_view needle) { return text.ends_with(needle); });
}

bool is_letter_or_digit(char c) { return http::is_letter(c) || http::is_digit(c); }

std::string with_replaced(std::string_view text, std::string_view from, std::string_view to) {
  std::string result;
  std::size_t begin = 0;
  for (std::size_t at = text.find(from); at != kNotFound; at = text.find(from, begin)) {
    result.append(text, begin, at - begin).append(to);
    begin = at + from.size();
  }
  result.append(text, begin);
  return result;
}

std::string advise(std::string_view pattern, std::string_view fault, std::string_view remedy) {
  return quote_for_error_message(pattern).append(" ").append(fault).append("; ").append(remedy);
}

// Returns advice such as `write "/a/*"` that suggests `patterns`. Returns `otherwise` if there are none, or
// if one cannot be quoted in full as valid YAML.
std::string write_or(const TranslatedPatterns& patterns, std::string_view otherwise) {
  std::string list;
  for (const std::string& pattern : patterns) {
    const std::string quoted = quote_for_error_message(pattern);
    if (quoted.size() != pattern.size() + 2 || contains_any(pattern, {"\"", "\\"}))
      return std::string(otherwise);
    list.append(list.empty() ? "" : ", ").append(quoted);
  }
  if (list.empty()) return std::string(otherwise);
  return patterns.size() == 1 ? "write " + list : "write [" + list + "]";
}

std::string write_instead(std::string_view correct) {
  return write_or({std::string(correct)}, "correct that");
}

// Returns the code point that starts at `at` if it has two or three bytes in UTF-8, and otherwise 0.
unsigned code_point_at(std::string_view text, std::size_t at) {
  const auto byte = [&](std::size_t i) -> unsigned {
    return at + i < text.size() ? static_cast<unsigned char>(text[at + i]) : 0U;
  };
  if ((byte(0) & 0xE0U) == 0xC0U) return (byte(0) & 0x1FU) << 6U | (byte(1) & 0x3FU);
  if ((byte(0) & 0xF0U) != 0xE0U) return 0;
  return (byte(0) & 0x0FU) << 12U | (byte(1) & 0x3FU) << 6U | (byte(2) & 0x3FU);
}

bool is_invisible(unsigned code) {
  return code == 0xA0 || code == 0xAD || code == 0x1680 || code == 0x180E || code == 0x3000 ||
         code == 0xFEFF || (code >= 0x2000 && code <= 0x200F) || (code >= 0x2028 && code <= 0x202F) ||
         (code >= 0x205F && code <= 0x206F);
}

// Returns true for typographic hyphens, quotes and asterisks, which word processors substitute for the ASCII
// characters.
bool is_lookalike(unsigned code) {
  return (code >= 0x2010 && code <= 0x2011) || (code >= 0x201C && code <= 0x201E) || code == 0x2018 ||
         code == 0x2217 || code == 0xFF0A;
}

std::string advice_on_characters(std::string_view pattern) {
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    const unsigned code = code_point_at(pattern, at);
    // Do not warn about zero-width joiners or the ideographic space after a non-ASCII character, since some
    // scripts need them.
    const bool is_spelling = (code == 0x200C || code == 0x200D || code == 0x3000) && at > 0 &&
                             static_cast<unsigned char>(pattern[at - 1]) >= 0x80;
    if (is_spelling || (!is_invisible(code) && !is_lookalike(code))) continue;
    std::string name = "U+";
    for (const unsigned shift : {12U, 8U, 4U, 0U}) name += "0123456789ABCDEF"[code >> shift & 15U];
    if (is_lookalike(code))
      return advise(pattern, "has the typographic character " + name, "type the pattern again in ASCII");
    std::string without(pattern);
    without.erase(at, code < 0x800 ? 2 : 3);
    return advise(pattern, "has the invisible character " + name + ", such as pasted text may bring",
                  write_instead(without));
  }
  if (pattern != http::trim(pattern))
    return advise(pattern, "begins or ends with a space", write_instead(http::trim(pattern)));
  return {};
}

// Returns true if ".*" looks like a regex wildcard. In valid patterns such as "app.*.js" and "1.*", it
// follows a name.
bool has_regex_wildcard(std::string_view pattern) {
  for (std::size_t at = pattern.find(".*"); at != kNotFound; at = pattern.find(".*", at + 1)) {
    if (at == 0 || std::string_view("/_-=(").find(pattern[at - 1]) != kNotFound) return true;
  }
  return false;
}

bool has_regex_operator(std::string_view pattern) {
  return starts_with_any(pattern, {"^", "~", "(?"}) || (pattern.size() > 1 && pattern.ends_with('$')) ||
         contains_any(pattern,
                      {"\\.", "\\d", "\\w", "\\s", "\\/", ".+", "[^", "0-9]", "a-z]", "A-Z]", "(.*"}) ||
         (contains_any(pattern, {"("}) && contains_any(pattern, {"|"}));
}

constexpr std::string_view kRegexFault = "looks like a regular expression, but `*` is the only wildcard";
constexpr std::string_view kListFault = "is one pattern, not a list";
constexpr std::string_view kTakenLiterally =
    "every other character matches only itself, so list what is meant";

// Returns a warning that `pattern` looks like a regular expression, with a suggested wildcard pattern. Only
// the part `regex` is translated; `before` and `after` are the text around it.
std::string advice_on_regex(std::string_view pattern, std::string_view before, std::string_view regex,
                            std::string_view after) {
  TranslatedPatterns patterns = regex_to_wildcard_patterns(regex);
  for (std::string& each : patterns) each = std::string(before).append(each).append(after);
  return advise(pattern, kRegexFault, write_or(patterns, kTakenLiterally));
}

std::string advice_on_list(std::string_view pattern, std::string_view separators) {
  return advise(pattern, kListFault, write_or(split_pattern_list(pattern, separators), "write a YAML list")) +
         " (one matching entry is enough)";
}

bool starts_with_host(std::string_view pattern) {
  const std::string_view first = pattern.substr(0, pattern.find('/'));
  return starts_with_any(pattern, {"*://", "/http://", "/https://"}) ||
         (pattern.starts_with("//") && contains_any(pattern.substr(0, pattern.find('/', 2)), {"."})) ||
         (first != pattern && ends_with_any(first, {".com", ".org", ".net", ".io", ".test", ".example"}));
}

bool is_path_regex(std::string_view pattern, PathPatternPurpose purpose) {
  if (has_regex_operator(pattern) || contains_any(pattern, {"\\", "^", "/(*", "*+"})) return true;
  const bool names_dotfiles =
      pattern == "*/.*" || pattern == "*/.*/*" || pattern == "/*/.*" ||
      (purpose == PathPatternPurpose::kDeny && (pattern == "/.*" || pattern == "/.*/*"));
  if (has_regex_wildcard(pattern)) return !names_dotfiles;
  const std::string_view last = pattern.substr(pattern.rfind('/') + 1);
  return purpose == PathPatternPurpose::kAccessControl && last.ends_with(".*") &&
         last.find_first_of(".*") == last.size() - 2;
}

struct PathFault {
  std::string_view description;
  TranslatedPatterns translation;
};

std::optional<PathFault> find_path_mistake(std::string_view pattern, PathPatternPurpose purpose) {
  if (contains_any(pattern, {"{"}) && contains_any(pattern.substr(pattern.find('{')), {","}))
    return PathFault{"has braces, but `*` is the only wildcard", glob_to_wildcard_patterns(pattern)};
  if (is_path_regex(pattern, purpose)) return PathFault{kRegexFault, regex_to_wildcard_patterns(pattern)};
  if (contains_any(pattern, {",/", ", ", ",*.", ",*/", ",.", "*;/", "; ", " /", " *.", "|"}) ||
      ends_with_any(pattern, {",", ";"}) || (pattern.starts_with("*.") && contains_any(pattern, {",", ";"})))
    return PathFault{"is one pattern in which `*` is the only special character, not a list",
                     split_pattern_list(pattern, ",;| ")};
  if (has_route_parameter(pattern))
    return PathFault{"has a placeholder or brackets, but `*` is the only wildcard",
                     route_to_wildcard_patterns(pattern)};
  if (contains_any(pattern, {"/**/"}))
    return PathFault{"needs at least one directory at `/**/`, because `**` is the same as `*`",
                     glob_to_wildcard_patterns(pattern)};
  return std::nullopt;
}

// Like write_or(), but returns `otherwise` if any of the suggested path patterns would itself cause an error
// or a warning.
std::string write_paths_or(TranslatedPatterns patterns, PathPatternPurpose purpose,
                           std::string_view otherwise) {
  for (std::string& pattern : patterns) {
    if (is_path_regex(pattern, purpose)) pattern = with_replaced(pattern, ".*", "%2E*");
    if (!parse_list_item(PathPatterns{}, pattern) || starts_with_host(pattern) ||
        find_path_mistake(pattern, purpose))
      return std::string(otherwise);
  }
  return write_or(patterns, otherwise);
}

// Returns extra advice on how to match the special characters of `pattern` literally, or "" if there is none.
std::string literal_alternative(std::string_view pattern, const PathFault& fault,
                                PathPatternPurpose purpose) {
  if (contains_any(pattern, {"/**/"})) return {};
  const bool has_only_dot_star = fault.description == kRegexFault && !fault.translation.empty() &&
                                 contains_any(pattern, {".*"}) && !has_regex_operator(pattern);
  if (has_only_dot_star) {
    const std::string encoded = write_paths_or({with_replaced(pattern, ".*", "%2E*")}, purpose, "");
    if (!encoded.empty()) return " to match any text there, or percent-encode a literal dot: " + encoded;
  }
  // Suggest percent-encoding only for the paths of access requirements (`require`). Other path patterns do
  // not decode reserved characters before comparing, so the encoded form would not match.
  return purpose == PathPatternPurpose::kAccessControl
             ? "; if the path really has such a character, percent-encode it"
             : "";
}

// Translates a rejected path pattern into equivalent valid patterns, if possible.
TranslatedPatterns translate_invalid_path(std::string_view pattern, PathPatternPurpose purpose) {
  if (pattern.starts_with("= ")) return {std::string(http::trim(pattern.substr(2)))};
  if (pattern.starts_with("^~ ")) return {std::string(http::trim(pattern.substr(3))).append("*")};
  // Do not translate a "?" outside a regular expression: it probably starts a query or is a shell wildcard.
  const bool is_regex = has_regex_operator(pattern) || contains_any(pattern, {")?"});
  if (is_regex) return regex_to_wildcard_patterns(pattern);
  if (contains_any(pattern, {"?"})) return {};
  if (std::optional<PathFault> fault = find_path_mistake(pattern, purpose))
    return std::move(fault->translation);
  const std::string encoded = with_replaced(pattern, " ", "%20");
  if (starts_with_any(pattern, {"/", "*"})) return {encoded};
  // Suggest nothing if the first segment has a dot, because it may be a host or a file extension.
  if (pattern.empty() || contains_any(pattern.substr(0, pattern.find('/')), {".", ":", " ", "="})) return {};
  return {"/" + encoded};
}

bool has_percent_escape(std::string_view text) {
  for (std::size_t at = text.find('%'); at != kNotFound; at = text.find('%', at + 1)) {
    if (http::percent_escape_at(text, at) >= 0) return true;
  }
  return false;
}

// Strips the variable prefix that nginx, Varnish or CGI put before the name.
std::string without_variable_prefix(std::string_view name, ConditionEntryKind kind) {
  for (const std::string_view prefix : {"$http_", "$cookie_", "$arg_", "req.http.", "HTTP_"}) {
    if (!name.starts_with(prefix) || (prefix == "HTTP_" && kind != ConditionEntryKind::kHeader)) continue;
    const std::string bare(name.substr(prefix.size()));
    return kind == ConditionEntryKind::kHeader ? with_replaced(bare, "_", "-") : bare;
  }
  return std::string(name);
}

// Returns true if the colon in `name` is probably a mistaken name/value separator. Names of cookies,
// parameters and claims may legitimately contain a colon, as in "og:title".
bool separates_by_colon(std::string_view name, ConditionEntryKind kind) {
  const std::size_t colon = name.find(':');
  if (colon == kNotFound || colon == 0) return false;
  const std::string_view rest = name.substr(colon + 1);
  return kind == ConditionEntryKind::kHeader || rest.empty() || rest[0] == ' ' || rest == "1" ||
         rest == "true";
}

std::string advice_on_name(std::string_view entry, std::string_view name, ConditionEntryKind kind) {
  const std::string rest(entry.substr(name.size()));
  if (name.empty()) return advise(entry, "has no name", "write name or name=value");
  if (name.starts_with('!') || name.ends_with('!'))
    return advise(entry, "is not negated by \"!\"", "move the entry from `when` to `unless`, or the reverse");
  if (separates_by_colon(name, kind)) {
    const std::size_t colon = name.find(':');
    std::string correct(http::trim(name.substr(0, colon)));
    const std::string_view value = http::trim(entry.substr(colon + 1));
    if (!value.empty()) correct.append("=").append(value);
    return advise(entry, "has a colon in the name", write_instead(correct));
  }
  if (const std::string bare = without_variable_prefix(name, kind); bare != name)
    return advise(entry, "names a variable of another program", write_instead(bare + rest));
  if (const std::size_t mark = name.rfind('?'); mark != kNotFound && kind == ConditionEntryKind::kQuery)
    return advise(entry, "has \"?\", which is not part of a parameter",
                  write_instead(entry.substr(mark + 1)));
  if (has_regex_operator(name) || has_regex_wildcard(name) || name.ends_with('~')) {
    if (kind == ConditionEntryKind::kHeader)
      return advise(entry, "looks like a regular expression, but a header's name has no wildcards",
                    "list each header");
    return name.ends_with('~') ? advise(entry, kRegexFault, kTakenLiterally)
                               : advice_on_regex(entry, "", name, rest);
  }
  if (name.find_first_of(",|;&") != kNotFound) return advice_on_list(entry, ",|;&");
  if (kind == ConditionEntryKind::kHeader && contains_any(name, {"*"}))
    return advise(entry, "has `*` in a header's name, where it is no wildcard", "list each header");
  if ((kind == ConditionEntryKind::kHeader && !http::is_token(name)) ||
      (kind == ConditionEntryKind::kCookie && contains_any(name, {" "})))
    return advise(entry, "does not begin with a valid name", "write name or name=value");
  return {};
}

std::string advice_on_value(std::string_view entry, std::string_view value, ConditionEntryKind kind) {
  const std::string_view name = entry.substr(0, entry.find('='));
  if (name.ends_with(' ') || starts_with_any(value, {" ", "="})) {
    const std::string_view bare = value.substr(std::min(value.find_first_not_of("= "), value.size()));
    return advise(entry, "has more than one \"=\" or spaces between name and value",
                  write_instead(std::string(http::trim(name)).append("=").append(bare)));
  }
  // Treat a word followed by ".*", such as "mobile.*", as a regular expression. "www.*" and "1.*" are exempt,
  // because a literal dot is normal in a host name or a version number.
  const std::string_view stem = value.substr(0, value.size() - std::min<std::size_t>(value.size(), 2));
  const bool is_word_regex = value.ends_with(".*") && stem != "www" && !stem.empty() &&
                             http::is_letter(stem.back()) &&
                             std::all_of(stem.begin(), stem.end(), is_letter_or_digit);
  if (has_regex_operator(value) || has_regex_wildcard(value) || is_word_regex)
    return advice_on_regex(entry, entry.substr(0, name.size() + 1), value, "");
  if (kind == ConditionEntryKind::kCookie && contains_any(value, {";"})) return advice_on_list(entry, ";");
  // Warn about "&" only if another "=" follows it. Values are written decoded, so "q=R&D" is a single
  // parameter.
  if (kind == ConditionEntryKind::kQuery && value.find('=', value.find('&')) != kNotFound)
    return advice_on_list(entry, "&");
  // A comma usually suggests that several entries were written as one. But commas are normal in header
  // values, and in JWT claim values such as "CN=a,O=b".
  const bool has_comma =
      kind == ConditionEntryKind::kHeader ? contains_any(value, {",X-", ", X-"}) : contains_any(value, {","});
  if (has_comma && kind != ConditionEntryKind::kClaim && contains_any(value, {"="}))
    return advice_on_list(entry, ",");
  if (kind != ConditionEntryKind::kClaim && contains_any(value, {"|"}) && !contains_any(value, {"|*"}))
    return advise(entry, "has \"|\", which separates no alternatives", "write a list such as [a=b, a=c]");
  return {};
}

std::string advice_on_path_regex(std::string_view pattern) {
  if (std::ranges::any_of(pattern, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }))
    return advise(pattern, "has a character that is not ASCII",
                  "write it percent-encoded, as it is in the path");
  if (contains_any(pattern, {"\\?"}))
    return advise(pattern, "is compared with the path, which has no query", "use `when.query`");
  return {};
}

}  // namespace

std::string lint_path_pattern(std::string_view pattern, PathPatternPurpose purpose) {
  if (http::is_regex_pattern(pattern)) return advice_on_path_regex(pattern);
  if (std::string advice = advice_on_characters(pattern); !advice.empty()) return advice;
  if (starts_with_host(pattern))
    return advise(pattern, "begins with a host",
                  "write only the path, such as /admin/*, and use `when.host`");
  if (const std::optional<PathFault> fault = find_path_mistake(pattern, purpose)) {
    return advise(pattern, fault->description, write_paths_or(fault->translation, purpose, kTakenLiterally)) +
           literal_alternative(pattern, *fault, purpose);
  }
  if (ends_with_any(pattern, {"\"", "*'"}))
    return advise(pattern, "ends with a quote", write_instead(pattern.substr(0, pattern.size() - 1)));
  return {};
}

std::string suggest_path_pattern_fix(std::string_view pattern, PathPatternPurpose purpose) {
  pattern = http::trim(pattern);
  if (http::is_regex_pattern(pattern)) return {};
  std::string remedy = write_paths_or(translate_invalid_path(pattern, purpose), purpose, "");
  if (remedy.empty()) return has_regex_operator(pattern) ? "a regular expression needs `~` in front" : "";
  if (purpose != PathPatternPurpose::kAccessControl && contains_any(pattern, {"(?i)"}))
    remedy += ", which is case-sensitive in this place";
  return remedy;
}

std::string lint_condition_entry(std::string_view entry, ConditionEntryKind kind) {
  if (std::string advice = advice_on_characters(entry); !advice.empty()) return advice;
  const std::string_view name = entry.substr(0, entry.find('='));
  if (name != entry && kind != ConditionEntryKind::kClaim &&
      http::is_regex_pattern(entry.substr(name.size() + 1)))
    return advice_on_name(entry, name, kind);
  if (name != entry && !name.ends_with('!')) {
    // If the name contains a misplaced colon, skip the advice on the value and let advice_on_name() report
    // the colon below. In "Cookie: a=b; c=d", the real mistake is writing ":" instead of "=".
    std::string advice = advice_on_value(entry, entry.substr(name.size() + 1), kind);
    if (!advice.empty() && !separates_by_colon(name, kind)) return advice;
  }
  if (std::string advice = advice_on_name(entry, name, kind); !advice.empty()) return advice;
  if (kind == ConditionEntryKind::kQuery && has_percent_escape(entry))
    return advise(entry, "is percent-encoded, but is compared with the decoded query", "write it decoded");
  return {};
}

std::string lint_method_name(std::string_view method) {
  if (contains_any(method, {"|"})) return advice_on_list(method, "|");
  if (method.find_first_of("*^$!~.") != kNotFound || method == "ANY" || method == "ALL")
    return advise(method, "is not a method", "list each method, such as [GET, HEAD], or leave the key out");
  return {};
}

std::string lint_wildcard_pattern(std::string_view pattern) {
  if (std::string advice = advice_on_characters(pattern); !advice.empty()) return advice;
  if (has_regex_operator(pattern) || has_regex_wildcard(pattern))
    return advice_on_regex(pattern, "", pattern, "");
  return {};
}

}  // namespace meridian::config

#include "lib/http/text/regex_profile.h"

#include <algorithm>
#include <charconv>
#include <vector>

#include "lib/http/text/chars.h"

namespace meridian::http {
namespace {

struct RegexSize {
  void add(const RegexSize& other, std::uint64_t times = 1) {
    constexpr std::uint64_t kCeiling = 1U << 26U;  // keeps all products within 64 bits
    atoms = std::min(kCeiling, atoms + other.atoms * times);
    weight = std::min(kCeiling, weight + other.weight * times);
    optional = std::min(kCeiling, optional + other.optional * times);
  }
  std::uint64_t atoms = 0;
  std::uint64_t weight = 0;    // the cost for each byte of a text
  std::uint64_t optional = 0;  // RE2 merges and nests optional atoms, and compiles them in quadratic time
};
constexpr std::uint64_t kLiteralWeight = 2, kStateWeight = 8;

// Returns the length of the escape, class or single character at the start of `text`.
std::size_t length_of_regex_atom(std::string_view text) {
  const auto through = [text](std::string_view end) {
    return std::min(text.find(end, 2), text.size()) + end.size();
  };
  if (text.starts_with("\\Q")) return through("\\E");
  if (text.starts_with("\\x{") || text.starts_with("\\p{") || text.starts_with("\\P{")) return through("}");
  if (text[0] != '[') return text[0] == '\\' ? 2 : 1;
  std::size_t at = text.starts_with("[^") ? 2 : 1;
  for (const std::size_t first = at; at < text.size() && (text[at] != ']' || at == first); ++at) {
    const std::string_view named = text.substr(at, sizeof "[:^xdigit:]");
    if (text[at] == '\\')
      ++at;
    else if (named.starts_with("[:") && named.find(":]", 2) != std::string_view::npos)
      at += named.find(":]", 2) + 1;
  }
  return at + 1;
}

// Applies a repetition such as "{2,5}" at the start of `text` to `last`. Returns its length, or 0 if there is
// none.
std::size_t apply_counted_repetition(std::string_view text, RegexSize& last) {
  if (text[0] != '{') return 0;
  std::uint16_t least = 0;
  const char* const end = text.data() + text.size();
  const char* at = std::from_chars(text.data() + 1, end, least).ptr;
  if (at == text.data() + 1) return 0;
  std::uint16_t most = least;
  if (at != end && *at == ',') at = std::from_chars(at + 1, end, most).ptr;
  if (at == end || *at != '}') return 0;
  RegexSize repeated{.optional = most > least ? std::uint64_t{most} - least : 0};
  last.weight = std::max(last.weight, kStateWeight);
  repeated.add(last, std::max<std::uint64_t>(most, 1));
  last = repeated;
  return static_cast<std::size_t>(at - text.data()) + 1;
}

// Returns the longest literal outside groups, or "" if the expression has syntax that could make it optional.
std::string find_required_text(std::string_view text) {
  if (text.starts_with("(?i)")) text.remove_prefix(4);
  std::string longest, run;
  for (int depth = 0; !text.empty();) {
    const std::string_view atom = text.substr(0, length_of_regex_atom(text));
    text.remove_prefix(atom.size());
    const bool is_escape = atom[0] == '\\';
    const bool is_class = is_escape && atom.size() == 2 && atom.find_first_of("dDwWsSbB") == 1;
    const bool is_word = is_letter(atom.back()) || is_digit(atom.back());
    if ((atom == "|" && depth == 0) || (is_escape && !is_class && (is_word || atom.size() != 2)) ||
        (atom == "(" && text.starts_with('?') && !text.starts_with("?:")) ||
        atom.find("[:") != std::string_view::npos)
      return {};
    if (atom == "{") text.remove_prefix(std::min(text.find_first_not_of("0123456789,"), text.size()));
    depth += int{atom == "("} - int{atom == ")"};
    const bool is_literal =
        is_escape ? !is_class : atom.size() == 1 && (is_word || atom.find_first_of("/-_") == 0);
    const bool is_required = depth == 0 && is_literal && text.substr(0, 1).find_first_of("?*+{") != 0;
    if (is_required) run += atom.back();
    if (is_required && !text.empty()) continue;
    if (run.size() > longest.size()) longest = run;
    run.clear();
  }
  return longest;
}

}  // namespace

RegexProfile profile_regex(std::string_view expression) {
  RegexProfile profile;
  std::vector<RegexSize> groups(1);
  RegexSize last;    // the operand of a following repetition
  RegexSize prefix;  // the part before the first loop, and outside any group that is still open
  bool is_anchored = expression.starts_with('^') || expression.starts_with("(?i)^");
  for (std::string_view text = expression; !text.empty();) {
    const std::size_t counted = apply_counted_repetition(text, last);
    std::string_view token = text.substr(0, counted != 0 ? counted : length_of_regex_atom(text));
    // Flags such as "(?i)" are no operand, so a repetition after them applies to the atom before.
    if (text.starts_with("(?")) {
      const std::size_t end = text.find_first_not_of("imsU-", 2);
      if (end != std::string_view::npos && text[end] == ')') token = text.substr(0, end + 1);
    }
    text.remove_prefix(token.size());
    profile.has_loop = profile.has_loop || token == "*" || token == "+" || token.ends_with(",}");
    // The anchor may itself be repeated, or belong to only one alternative.
    const bool repeats = counted != 0 || token == "*" || token == "?";
    if (groups.size() == 1 && (token == "|" || (repeats && groups[0].atoms == 0))) is_anchored = false;
    if (counted != 0 || token.starts_with("(?") || token == "\\Q\\E") continue;
    if (token == "*" || token == "+" || token == "?") {
      last.add({1, kStateWeight, 1});
      continue;
    }
    groups.back().add(last);
    if (!profile.has_loop) prefix = groups[0];
    const bool is_literal =
        token[0] == '\\' ? token.size() == 2 && !is_letter(token[1]) : token.find_first_of(".[") != 0;
    last = {token.size(), is_literal ? kLiteralWeight : kStateWeight + token.size()};
    if (token == "(") groups.emplace_back();
    if (token != ")" || groups.size() == 1) continue;
    last.add(groups.back());
    groups.pop_back();
  }
  for (const RegexSize& group : groups) last.add(group);
  profile.atoms = last.atoms;
  if (!is_anchored) prefix = {};
  profile.search_cost = {kLiteralWeight + last.weight - prefix.weight, prefix.weight,
                         prefix.weight * (prefix.atoms + 1)};
  profile.compile_cost = 4000 + 300 * last.atoms + 40 * last.optional * last.optional;
  // The parser builds the table of a Unicode class for each use.
  for (std::size_t i = 1; i < expression.size(); ++i)
    profile.compile_cost += expression[i - 1] == '\\' && to_lower(expression[i]) == 'p' ? 250'000U : 0U;
  profile.required_text = find_required_text(expression);
  return profile;
}

}  // namespace meridian::http

#include "edge/purge/purge_expression.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace meridian::edge {
namespace {

using Texts = std::vector<std::string>;

// A regular expression is expanded into plain strings. In those strings, these marker bytes stand for "^",
// "$", ".*" and ".".
constexpr char kBegin = 1;
constexpr char kEnd = 2;
constexpr char kAnyText = 3;
constexpr char kAnyCharacter = 4;
constexpr std::string_view kAny = "\3\4";

constexpr std::size_t kMaxDepth = 16;
// Limit on the bytes written while expanding an expression. The output can grow exponentially:
// "(a|b)(c|d)(e|f)" yields eight strings.
constexpr std::size_t kMaxBytes = 4 * 1024 * 1024;

bool is_word(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

bool is_mark(char c) { return c >= kBegin && c <= kAnyCharacter; }

// Expands a regular expression into the list of strings that it matches. For example, "a(b|c)" yields "ab"
// and "ac". Anchors and wildcards become marker bytes, such as kBegin for "^".
class ExpressionReader {
 public:
  explicit ExpressionReader(std::string_view expression) : rest_(expression) {}

  std::optional<Texts> read() {
    while (!rest_.empty()) {
      if (!parse_token()) return std::nullopt;
    }
    if (groups_.size() != 1) return std::nullopt;
    return close_group();
  }

 private:
  struct Group {
    Texts finished;  // expansions of the "|" alternatives of this group that are already parsed
    Texts current = {""};
  };

  bool parse_token() {
    const char c = rest_.front();
    rest_.remove_prefix(1);
    const bool follows_letter = std::exchange(is_letter_, false);
    switch (c) {
      case '(':
        if (rest_.starts_with("?:")) rest_.remove_prefix(2);
        groups_.emplace_back();
        return groups_.size() <= kMaxDepth;
      case '|':
        end_alternative();
        return true;
      case ')': {
        if (groups_.size() == 1) return false;
        Texts inner = close_group();
        return append(std::move(inner));
      }
      case '*':
        return (follows_letter || groups_.back().current == Texts{""}) && ends_alternative() &&
               append(kAnyText);
      case '.': {
        if (!rest_.starts_with('*') && !rest_.starts_with('+')) return append(kAnyCharacter);
        rest_.remove_prefix(rest_.substr(1).starts_with('?') ? 2 : 1);
        return append(kAnyText);
      }
      case '^':
        return append(kBegin);
      case '$':
        return append(kEnd);
      case '\\':
        return parse_escape();
      default:
        if (is_mark(c) || std::string_view("?+[]{}").find(c) != std::string_view::npos) return false;
        is_letter_ = true;
        return append(c);
    }
  }

  bool parse_escape() {
    if (rest_.empty()) return false;
    const char c = rest_.front();
    rest_.remove_prefix(1);
    if (c == 's') return append(' ');
    return !is_word(c) && !is_mark(c) && append(c);
  }

  bool ends_alternative() const {
    return rest_.empty() || rest_.front() == '$' || rest_.front() == ')' || rest_.front() == '|';
  }

  void end_alternative() {
    Group& group = groups_.back();
    std::move(group.current.begin(), group.current.end(), std::back_inserter(group.finished));
    group.current = {""};
  }

  Texts close_group() {
    end_alternative();
    Texts all = std::move(groups_.back().finished);
    groups_.pop_back();
    return all;
  }

  bool append(char c) {
    if (rest_.starts_with('?')) return append(Texts{std::string(1, c)});
    Texts& current = groups_.back().current;
    written_ += current.size();
    if (written_ > kMaxBytes) return false;
    for (std::string& text : current) text.push_back(c);
    return true;
  }

  // Appends each of `items` to each string of the current "|" alternative. If a "?" follows, the items are
  // optional. Returns false in two cases:
  // - A word character or "%" follows that "?", which then looks like the start of a URL query.
  // - The expansion exceeds kMaxBytes.
  bool append(Texts items) {
    if (rest_.starts_with('?')) {
      rest_.remove_prefix(1);
      if (!rest_.empty() && (is_word(rest_.front()) || rest_.front() == '%')) return false;
      items.emplace_back();
    }
    Texts& current = groups_.back().current;
    Texts made;
    for (const std::string& text : current) {
      for (const std::string& item : items) {
        written_ += sizeof(std::string) + text.size() + item.size();
        if (written_ > kMaxBytes) return false;
        made.push_back(text + item);
      }
    }
    current = std::move(made);
    return true;
  }

  std::string_view rest_;
  std::vector<Group> groups_ = std::vector<Group>(1);
  std::size_t written_ = 0;
  bool is_letter_ = false;  // true if the last token was an unescaped literal character
};

bool is_any(std::string_view text) {
  return !text.empty() && text.find_first_not_of(kAny) == std::string_view::npos;
}

// Converts a string expanded from a regular expression to a literal name. Returns "" if it contains anchors
// or wildcards.
std::string to_literal_name(std::string_view text) {
  std::string name(text);
  std::replace(name.begin(), name.end(), kAnyCharacter, '.');
  const bool has_marks = name.find_first_of("\1\2\3") != std::string::npos;
  return has_marks ? std::string() : name;
}

std::string_view without_ends(std::string_view text) {
  if (text.starts_with(kBegin)) text.remove_prefix(1);
  if (text.ends_with(kEnd)) text.remove_suffix(1);
  return text;
}

template <class Item>
void sort_unique(std::vector<Item>& items) {
  std::sort(items.begin(), items.end());
  items.erase(std::unique(items.begin(), items.end()), items.end());
}

// Splits `text` at commas, whitespace and the markers for "^" and "$", and adds the resulting tags.
bool add_tags(std::string_view text, PurgeTagOrHostSet& to) {
  bool has_any = false;
  bool has_name = false;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(", \t\1\2"), text.size());
    const std::string_view piece = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    if (piece.empty()) continue;
    if (is_any(piece)) {
      has_any = true;
      continue;
    }
    to.names.push_back(to_literal_name(piece));
    if (to.names.back().empty()) return false;
    has_name = true;
  }
  to.all = to.all || !has_name;
  return has_any || has_name;
}

}  // namespace

std::optional<std::vector<PurgePathOrPrefix>> parse_path_expression(std::string_view expression) {
  const std::optional<Texts> texts = ExpressionReader(expression).read();
  if (!texts) return std::nullopt;
  std::vector<PurgePathOrPrefix> paths;
  for (const std::string& text : *texts) {
    const std::string_view inner = without_ends(text);
    const std::string_view known = inner.substr(0, inner.find_last_not_of(kAny) + 1);
    PurgePathOrPrefix path{is_any(inner) ? "/" : to_literal_name(known), true};
    if (!path.text.starts_with('/')) return std::nullopt;
    path.is_prefix = known.size() < inner.size() || !text.ends_with(kEnd);
    paths.push_back(std::move(path));
  }
  sort_unique(paths);
  return paths;
}

std::optional<PurgeTagOrHostSet> parse_tag_expression(std::string_view expression) {
  const std::optional<Texts> texts = ExpressionReader(expression).read();
  if (!texts) return std::nullopt;
  PurgeTagOrHostSet tags;
  for (const std::string& text : *texts) {
    if (!add_tags(text, tags)) return std::nullopt;
  }
  if (tags.all) tags.names.clear();
  sort_unique(tags.names);
  return tags;
}

std::optional<PurgeTagOrHostSet> parse_host_expression(std::string_view expression) {
  const std::optional<Texts> texts = ExpressionReader(expression).read();
  if (!texts) return std::nullopt;
  PurgeTagOrHostSet hosts;
  for (const std::string& text : *texts) {
    const std::string_view inner = without_ends(text);
    hosts.all = hosts.all || is_any(inner);
    if (is_any(inner)) continue;
    hosts.names.push_back(to_literal_name(inner));
    if (hosts.names.back().empty()) return std::nullopt;
  }
  if (hosts.all) hosts.names.clear();
  sort_unique(hosts.names);
  return hosts;
}

}  // namespace meridian::edge

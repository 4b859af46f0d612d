#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/text/regex_profile.h"

// Regular expressions by RE2, whose matching time is linear in the length of the text. They match bytes.
// Compiling and matching spend from the current WorkBudget, and fail if it is exceeded.
namespace meridian::http {

// Returns true for a pattern of the form "~EXPRESSION" or "~*EXPRESSION". The latter ignores case.
inline bool is_regex_pattern(std::string_view pattern) { return pattern.starts_with('~'); }
// Returns the expression of such a pattern, with "(?i)" in front if it ignores case.
std::string regex_of_pattern(std::string_view pattern);

// A compiled expression, which may match anywhere in a text. Immutable, thread-safe and cheap to copy.
class Regex {
 public:
  [[nodiscard]] static Result<Regex> compile(std::string_view expression);
  [[nodiscard]] static Result<Regex> from_pattern(std::string_view pattern) {
    return compile(regex_of_pattern(pattern));
  }

  bool matches(std::string_view text) const;
  // Like matches(), and stores the first kMaxGroups groups.
  static constexpr std::size_t kMaxGroups = 9;
  bool match(std::string_view text, std::vector<std::string_view>& groups) const;
  std::size_t group_count() const;

  // In `replacement`, \1 to \9 stand for groups.
  bool is_valid_replacement(std::string_view replacement) const;
  void replace_all(std::string_view replacement, std::string& text) const;

  const std::string& expression() const;
  const RegexProfile& profile() const;

 private:
  struct Compiled;
  explicit Regex(std::shared_ptr<const Compiled> compiled) : compiled_(std::move(compiled)) {}
  bool spend_on_search(std::size_t bytes) const;

  std::shared_ptr<const Compiled> compiled_;
};

// Matches a text against many expressions in one pass for each thousand. A large set instead indexes
// expressions by four bytes of their required text, so that only candidates cost work. Immutable and
// thread-safe.
class RegexSet {
 public:
  struct Member {
    Regex regex;
    std::uint32_t number = 0;
  };
  RegexSet() = default;
  explicit RegexSet(std::vector<Member> members);

  bool empty() const { return members_.empty() && indexed_.empty(); }
  // Appends the number of each matching member, in any order.
  void find(std::string_view text, std::vector<std::uint32_t>& to) const;

 private:
  struct Automaton;
  bool try_index(const Member& member);
  void find_indexed(std::string_view text, std::vector<std::uint32_t>& to) const;

  std::vector<Member> indexed_;
  std::vector<std::vector<std::uint32_t>> slots_;  // indexes of `indexed_`, by the hash of four bytes
  std::vector<Member> members_;                    // those that are not indexed
  std::vector<std::shared_ptr<const Automaton>> automata_;  // empty for a small set
};

// A wildcard pattern (lib/http/text/pattern.h), or a regular expression if it starts with "~". Immutable.
class TextPattern {
 public:
  // An invalid expression counts as a wildcard pattern; the configuration's checks report it.
  explicit TextPattern(std::string_view pattern);

  bool matches(std::string_view text) const;
  // Like matches(), and stores the text of each "*" or group.
  bool match(std::string_view text, std::vector<std::string_view>& captures) const;
  std::size_t capture_count() const;
  bool matches_everything() const { return text_ == "*"; }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
  std::optional<Regex> regex_;
};

}  // namespace meridian::http

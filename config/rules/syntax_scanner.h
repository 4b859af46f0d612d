#pragma once

#include <cstdint>
#include <string>
#include <string_view>

// Incremental tokenizers, which tell ValueEscaper in which construct the text so far ends.
namespace meridian::config {

// Tracks the strings, comments, regular expressions and template literals of JavaScript and JSON.
class ScriptScanner {
 public:
  void feed(char c);
  bool is_in_code() const { return state_ == State::kCode; }
  bool is_at_start_of_regex() const { return state_ == State::kRegex && previous_ == '/'; }

 private:
  enum class State : std::uint8_t { kCode, kString, kLineComment, kBlockComment, kRegex, kRegexClass };
  void feed_code(char c, char previous);
  void end_literal();

  State state_ = State::kCode;
  char quote_ = 0;
  char previous_ = 0;  // 0 if the character cannot begin a pair such as "/*"
  // A slash after an operand is a division. Any other one begins a regular expression.
  bool follows_operand_ = false;
  bool slash_follows_operand_ = false;
  std::uint64_t word_ = 0;  // the last eight characters of the last token, if that is a name
  // A stack with one bit for each open bracket. It is set for the "(" of a condition, and for "${".
  std::uint64_t brackets_ = 0;
};

// Tracks the tags, attributes, comments and raw text elements of HTML or XML.
class MarkupScanner {
 public:
  enum class State : std::uint8_t { kText, kTagName, kTag, kBeforeValue, kValue, kComment, kCdata, kRawText };
  // The language of the current attribute value or element.
  enum class Content : std::uint8_t { kText, kUrl, kScript, kStyle, kDocument };

  explicit MarkupScanner(bool is_xml) : is_xml_(is_xml) {}
  // `text` is the document so far, of which the last character is new.
  void feed(std::string_view text);

  State state() const { return state_; }
  Content content() const { return content_; }
  bool is_quoted() const { return state_ == State::kValue && quote_ != 0; }
  std::size_t value_offset() const { return value_offset_; }
  const ScriptScanner& script() const { return script_; }

 private:
  void feed_tag(std::string_view text);
  void find_refresh_url(std::string_view text);
  void enter(State state, Content content = Content::kText);

  bool is_xml_;
  State state_ = State::kText;
  Content content_ = Content::kText;
  char quote_ = 0;
  std::size_t value_offset_ = 0;
  std::string tag_, attribute_;  // in lower case, without a namespace prefix
  ScriptScanner script_;
};

}  // namespace meridian::config

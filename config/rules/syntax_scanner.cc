#include "config/rules/syntax_scanner.h"

#include <algorithm>
#include <initializer_list>
#include <numeric>
#include <utility>

#include "lib/http/message.h"
#include "lib/http/text/chars.h"

namespace meridian::config {
namespace {

bool is_markup_space(char c) { return http::is_blank(c) || c == '\n' || c == '\r' || c == '\f'; }

void append_to_local_name(char c, std::string& name) {
  if (c == ':') return name.clear();
  name += http::to_lower(c);
}

MarkupScanner::Content content_of_attribute(std::string_view name) {
  using enum MarkupScanner::Content;
  if (name.starts_with("on")) return kScript;
  if (name == "style") return kStyle;
  if (name == "srcdoc") return kDocument;
  constexpr std::string_view kOfUrls[] = {"href",   "src",  "action", "formaction", "data",
                                          "poster", "cite", "ping",   "srcset"};
  return std::ranges::count(kOfUrls, name) != 0 ? kUrl : kText;
}

bool is_script_name_char(char c) {
  return http::is_letter(c) || http::is_digit(c) || c == '_' || c == '$' || c == '.' ||
         static_cast<unsigned char>(c) >= 0x80;
}

std::uint64_t append_to_word(std::uint64_t word, char c) {
  return word << 8U | static_cast<unsigned char>(c);
}

bool is_keyword(std::uint64_t word, std::initializer_list<std::string_view> keywords) {
  return std::ranges::any_of(keywords, [word](std::string_view keyword) {
    return word == std::accumulate(keyword.begin(), keyword.end(), std::uint64_t{0}, append_to_word);
  });
}

}  // namespace

void ScriptScanner::end_literal() {
  state_ = State::kCode;
  previous_ = 0;
  follows_operand_ = true;
}

void ScriptScanner::feed_code(char c, char previous) {
  if (is_markup_space(c)) return;
  const std::uint64_t word = std::exchange(word_, 0);
  const bool followed_operand = std::exchange(follows_operand_, false);
  if (is_script_name_char(c)) {
    word_ = append_to_word(is_script_name_char(previous) ? word : 0, c);
    follows_operand_ = true;
  } else if (c == '"' || c == '\'' || c == '`') {
    state_ = State::kString, quote_ = c;
  } else if (c == '/') {
    slash_follows_operand_ =
        followed_operand &&
        !is_keyword(word, {"await", "case", "delete", "do", "else", "in", "instanceof", "new", "of", "return",
                           "throw", "typeof", "void", "yield", "..."});
    if (!slash_follows_operand_) state_ = State::kRegex;
  } else if (c == '(' || c == '{') {
    brackets_ = brackets_ << 1U | (c == '(' && is_keyword(word, {"if", "while", "for", "with"}) ? 1U : 0U);
  } else if (c == ')' || c == '}') {
    const bool is_marked = (brackets_ & 1U) != 0;
    brackets_ >>= 1U;
    if (c == '}' && is_marked) state_ = State::kString, quote_ = '`';
    // This takes "}" as the end of a block, because programs do not divide objects or functions.
    follows_operand_ = c == ')' && !is_marked;
  } else {
    follows_operand_ = c == ']' || ((c == '+' || c == '-') && c == previous);
  }
}

void ScriptScanner::feed(char c) {
  using enum State;
  const char previous = std::exchange(previous_, c);
  if (state_ == kLineComment || state_ == kBlockComment) {
    if (state_ == kLineComment ? c == '\n' : c == '/' && previous == '*') state_ = kCode, previous_ = 0;
  } else if (previous == '\\') {
    previous_ = 0;
  } else if (state_ == kString) {
    if (c == quote_ || (c == '\n' && quote_ != '`')) return end_literal();
    if (quote_ == '`' && previous == '$' && c == '{') state_ = kCode, brackets_ = brackets_ << 1U | 1U;
  } else if (state_ == kRegexClass) {
    if (c == ']') state_ = kRegex;
  } else if (previous == '/' && (c == '/' || c == '*')) {
    state_ = c == '/' ? kLineComment : kBlockComment, previous_ = 0;
    follows_operand_ = slash_follows_operand_;
  } else if (state_ == kRegex) {
    if (c == '[') state_ = kRegexClass;
    if (c == '/' || c == '\n') end_literal();
  } else {
    feed_code(c, previous);
  }
}

// In <meta content="0; url='...'">, a URL follows the delay.
void MarkupScanner::find_refresh_url(std::string_view text) {
  const std::string_view value = text.substr(value_offset_);
  const bool ends_delay = content_ == Content::kText && value.size() > 1 && value.ends_with(';') &&
                          value.find_first_not_of("0123456789. ") == value.size() - 1;
  const bool precedes_url = content_ == Content::kUrl && (value == " " || value == "'" || value == "\"" ||
                                                          http::equals_ignoring_case(value, "url=") ||
                                                          http::equals_ignoring_case(value, "url ="));
  if (ends_delay || precedes_url) content_ = Content::kUrl, value_offset_ = text.size();
}

void MarkupScanner::enter(State state, Content content) {
  state_ = state;
  content_ = content;
  script_ = {};
}

void MarkupScanner::feed_tag(std::string_view text) {
  const char c = text.back(), previous = text[text.size() - 2];
  if (c == '>') {
    if (is_xml_ && previous == '/') return enter(State::kText);
    if (tag_ == "script") return enter(State::kRawText, Content::kScript);
    if (tag_ == "style") return enter(State::kRawText, Content::kStyle);
    return enter(!is_xml_ && (tag_ == "title" || tag_ == "textarea") ? State::kRawText : State::kText);
  }
  if (state_ == State::kTagName) {
    if (tag_.empty() && previous == '<' && !is_xml_ && !http::is_letter(c) && c != '/' && c != '!' &&
        c != '?')
      return enter(c == '<' ? State::kTagName : State::kText);
    if (is_markup_space(c) || (c == '/' && !tag_.empty())) return enter(State::kTag);
    if (!tag_.starts_with('/')) append_to_local_name(c, tag_);
    if (tag_ == "!--") enter(State::kComment);
    if (tag_ == "![cdata[") enter(is_xml_ ? State::kCdata : State::kTag);
  } else if (c == '=') {
    enter(State::kBeforeValue, content_of_attribute(attribute_));
    attribute_.clear();
  } else if (!is_markup_space(c)) {
    if (is_markup_space(previous) || previous == '/') attribute_.clear();
    append_to_local_name(c, attribute_);
  }
}

void MarkupScanner::feed(std::string_view text) {
  const char c = text.back();
  switch (state_) {
    case State::kText:
      if (c == '<') tag_.clear(), enter(State::kTagName);
      return;
    case State::kTagName:
    case State::kTag:
      return feed_tag(text);
    case State::kBeforeValue:
      if (c == '>') return feed_tag(text);
      if (is_markup_space(c)) return;
      quote_ = c == '"' || c == '\'' ? c : '\0';
      value_offset_ = text.size() - (quote_ == 0 ? 1 : 0);
      state_ = State::kValue;
      return;
    case State::kValue:
      if (quote_ == 0 && c == '>') return feed_tag(text);
      if (quote_ == 0 ? is_markup_space(c) : c == quote_) return enter(State::kTag);
      if (tag_ == "meta") find_refresh_url(text);
      return script_.feed(text.ends_with("&quot;") ? '"' : text.ends_with("&#39;") ? '\'' : c);
    case State::kComment:
    case State::kCdata:
      if (state_ == State::kComment ? text.ends_with("-->") || text.ends_with("--!>") : text.ends_with("]]>"))
        enter(State::kText);
      return;
    case State::kRawText:
      script_.feed(c);
      const std::string_view end = text.substr(text.size() - tag_.size() - 2);
      if (end.starts_with("</") && http::equals_ignoring_case(end.substr(2), tag_))
        tag_.clear(), enter(State::kTag);
  }
}

}  // namespace meridian::config

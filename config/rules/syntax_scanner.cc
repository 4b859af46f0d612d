#include "config/rules/syntax_scanner.h"

#include <algorithm>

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

}  // namespace

void ScriptScanner::feed(char c) {
  const char before = closer_;
  const bool is_escaped = previous_ == '\\' && closer_ != '\n' && closer_ != '/';
  if (!is_escaped && closer_ == 0) {
    if (c == '"' || c == '\'' || c == '`') closer_ = c;
    if (previous_ == '/' && (c == '/' || c == '*')) closer_ = c == '/' ? '\n' : '/';
  } else if (!is_escaped && (closer_ == '/' ? c == '/' && previous_ == '*'
                                            : c == closer_ || (c == '\n' && closer_ != '`'))) {
    closer_ = 0;
  }
  previous_ = is_escaped || closer_ != before ? '\0' : c;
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

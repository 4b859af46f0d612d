#include "config/rules/value_escaper.h"

#include <algorithm>

#include "lib/base/json_string.h"
#include "lib/base/markup.h"
#include "lib/base/work_budget.h"
#include "lib/http/message.h"
#include "lib/http/text/chars.h"

namespace meridian::config {
namespace {

using ValueKind = TemplateValue::Kind;

bool is_among(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }
bool is_ascii_alnum(char c) { return http::is_letter(c) || http::is_digit(c); }
bool is_beyond_ascii(char c) { return static_cast<unsigned char>(c) >= 0x80; }
bool has_only_word_and(std::string_view others, std::string_view text) {
  return std::ranges::all_of(text, [others](char c) { return is_ascii_alnum(c) || is_among(c, others); });
}

void append_hex_escape(std::string_view prefix, char c, std::string& to) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  const auto byte = static_cast<unsigned char>(c);
  to.append(prefix).append(1, kDigits[byte >> 4U]) += kDigits[byte & 15U];
}

// Returns true for exactly one escape sequence of a URL, of markup, or of a quoted string.
bool is_escape_sequence(std::string_view text) {
  const auto is_hex = [](char c) { return http::hex_value(c) >= 0; };
  if (text.starts_with('%')) return text.size() == 3 && std::ranges::all_of(text.substr(1), is_hex);
  if (text.starts_with("\\u")) return text.size() == 6 && std::ranges::all_of(text.substr(2), is_hex);
  if (text.starts_with('\\')) return text.size() == 2 && is_among(text[1], "\"\\/nrt");
  return text.size() > 3 && text.ends_with(';') && has_only_word_and("#", text.substr(1, text.size() - 2));
}

// Passes the rest of the value to `encode`, which returns how many bytes it has encoded. `introducer` is the
// first character of the escape sequences that it writes.
template <class Encode>
void encode_value(const TemplateValue& value, char introducer, std::string& to, const Encode& encode) {
  for (std::string_view rest = value.text; !rest.empty();) {
    const auto kept = std::ranges::find_if(value.replacements, [&](const std::string& each) {
      return rest[0] == introducer && rest.starts_with(each) && is_escape_sequence(each);
    });
    if (kept != value.replacements.end()) to.append(*kept);
    rest.remove_prefix(kept != value.replacements.end() ? kept->size() : encode(rest));
  }
}

template <class IsKept>
void percent_encode_unless(const IsKept& is_kept, const TemplateValue& value, std::string& to) {
  if (std::ranges::all_of(value.text, is_kept)) return static_cast<void>(to.append(value.text));
  encode_value(value, '%', to, [&](std::string_view rest) {
    is_kept(rest[0]) ? to.push_back(rest[0]) : append_hex_escape("%", rest[0], to);
    return std::size_t{1};
  });
}

// Percent-encodes every byte except unreserved characters and those in `kept`.
void percent_encode_except(std::string_view kept, const TemplateValue& value, std::string& to) {
  percent_encode_unless(
      [kept](char c) { return is_ascii_alnum(c) || is_among(c, "-._~") || is_among(c, kept); }, value, to);
}

// Percent-encodes control characters and `separators`.
void percent_encode_only(std::string_view separators, const TemplateValue& value, std::string& to) {
  percent_encode_unless([separators](char c) { return http::is_value_char(c) && !is_among(c, separators); },
                        value, to);
}

bool has_script_scheme(std::string_view url) {
  std::string scheme;
  for (const char c : url) {
    if (c == ':' || c == '&') return scheme == "javascript" || scheme == "vbscript" || scheme == "data";
    if (scheme.size() > 10) break;
    // Browsers skip spaces and control characters.
    if (static_cast<unsigned char>(c) > ' ') scheme += http::to_lower(c);
  }
  return false;
}

// Appends a query, as further parameters if the URL has a query already.
void append_query_to_url(TemplateValue query, bool has_query, std::string& to) {
  if (query.text.empty()) return;
  if (query.text.starts_with('?')) query.text.remove_prefix(1);
  if (has_query && query.text.empty()) return;
  if (!has_query)
    to += '?';
  else if (!to.ends_with('?') && !to.ends_with('&'))
    to += '&';
  percent_encode_unless(http::is_target_char, query, to);
}

// `begin` is the offset in `to` at which the URL starts.
void append_url_part(const TemplateValue& value, std::size_t begin, std::string& to) {
  constexpr std::string_view kOfPath = "/%!$&'()*+,;=:@";
  const bool is_in_query = to.find('?', begin) != std::string::npos;
  switch (value.kind) {
    case ValueKind::kHost:
      return percent_encode_except(":[]", value, to);
    case ValueKind::kPath:
      return percent_encode_except(is_in_query ? "/" : kOfPath, value, to);
    case ValueKind::kCapture:
      return percent_encode_except(is_in_query ? "/%:@," : kOfPath, value, to);
    case ValueKind::kQueryOfPath:
      // In "?next={path}{query}", the query belongs to the parameter's value.
      if (is_in_query) return percent_encode_except({}, value, to);
      [[fallthrough]];
    case ValueKind::kQuery:
      return append_query_to_url(value, is_in_query, to);
    default:
      const bool is_whole = value.kind == ValueKind::kResponse && to.size() == begin;
      return percent_encode_except(is_whole ? "/%!$&'()*+,;=:@?#[]" : "", value, to);
  }
}

// Like append_url_part(), for a URL that a client resolves. A value cannot change the host or leave the
// folder that the text before it names. Text at the start supplies a whole URL, but no script.
void append_link_part(TemplateValue value, std::size_t begin, std::string& to) {
  const std::size_t start = to.size();
  const std::string_view url = std::string_view(to).substr(begin);
  if (value.text.empty() || !spend_work(8 * url.size(), "expanding a template")) return;
  if (has_script_scheme(url)) {
    for (const char c : value.text) to += is_ascii_alnum(c) ? c : '_';
    return;
  }
  const bool is_path = value.kind == ValueKind::kPath || value.kind == ValueKind::kCapture;
  const bool is_text = value.kind < ValueKind::kHost;
  const std::size_t slash = std::min(url.find_first_of("/?#"), url.size());
  const bool is_in_host =
      url.substr(slash).starts_with("//") && url.find_first_of("/?#", slash + 2) == std::string_view::npos;
  if (is_text && url.empty() && value.kind != ValueKind::kCookie) {
    value.kind == ValueKind::kResponse ? append_url_part(value, begin, to)
                                       : percent_encode_only("\t", value, to);
  } else if (is_in_host && (is_path || is_text)) {
    const bool has_name = url.find_first_of(".:", slash) != std::string_view::npos || value.text[0] == '/';
    if (value.kind != ValueKind::kPath && (!has_name || is_among(url.back(), "/.-:")))
      return percent_encode_except(":[]", value, to);
    if (value.text[0] != '/') to += '/';
    percent_encode_except(is_path ? "/%!$&'()*+,;=:@" : "/%!$&'()*+,;=:@?#", value, to);
  } else if (is_path && (url.empty() || url == "/")) {
    if (url.empty()) to += '/';
    value.text.remove_prefix(std::min(value.text.find_first_not_of('/'), value.text.size()));
    append_url_part(value, begin, to);
  } else if ((value.text == "." || value.text == "..") && (url.empty() || is_among(url.back(), "/.")) &&
             url.find('?') == std::string_view::npos) {
    // Browsers read "%2E" as a dot too.
    to.append(value.text == "." ? "%252E" : "%252E%252E");
  } else {
    append_url_part(value, begin, to);
  }
  // The colon may follow in the template, as in "{query:scheme}://".
  to += ':';
  if (has_script_scheme(std::string_view(to).substr(begin))) to.insert(start, "./");
  to.pop_back();
}

bool is_json_scalar(std::string_view text) {
  if (text == "true" || text == "false" || text == "null") return true;
  if (text.starts_with('-')) text.remove_prefix(1);
  const auto is_digits = [](std::string_view part) {
    return !part.empty() && std::ranges::all_of(part, http::is_digit);
  };
  const std::string_view whole = text.substr(0, text.find('.'));
  return is_digits(whole) && (whole == "0" || whole[0] != '0') &&
         (whole == text || is_digits(text.substr(whole.size() + 1)));
}

// Outside a string, a value becomes a number, a constant or a string. In a script all punctuation is escaped,
// which also holds in comments, template literals and regular expressions.
void append_script_value(const TemplateValue& value, const ScriptScanner& scanner, bool is_json,
                         std::string& to) {
  if (scanner.is_in_code() && is_json_scalar(value.text)) return static_cast<void>(to.append(value.text));
  // Two slashes would begin a comment.
  if (scanner.is_at_start_of_regex() && value.text.empty()) to.append("(?:)");
  if (scanner.is_in_code()) to += '"';
  encode_value(value, '\\', to, [&](std::string_view rest) {
    const char c = rest[0];
    const std::string_view character = rest.substr(0, utf8_character_length(rest, 0));
    if (character.empty())
      to.append("\\uFFFD");
    else if (character == "\xE2\x80\xA8" || character == "\xE2\x80\xA9")
      to.append(character.back() == '\xA8' ? "\\u2028" : "\\u2029");
    else if (is_json && is_among(c, "\"\\"))
      to.append(1, '\\') += c;
    else if (is_beyond_ascii(c) || is_ascii_alnum(c) || (is_json ? c >= ' ' && !is_among(c, "<>") : c == '_'))
      to.append(character);
    else
      append_hex_escape("\\u00", c, to);
    return std::max<std::size_t>(character.size(), 1);
  });
  if (scanner.is_in_code()) to += '"';
}

void append_style_value(std::string_view text, std::string& to) {
  for (const char c : text) {
    if (is_ascii_alnum(c) || is_beyond_ascii(c) || is_among(c, "#%.-_"))
      to += c;
    else
      append_hex_escape("\\", c, to), to += ' ';
  }
}

// `character` is a valid UTF-8 sequence of several bytes.
unsigned code_point_of(std::string_view character) {
  unsigned code = static_cast<unsigned char>(character[0]) & (0x7FU >> character.size());
  for (const char c : character.substr(1)) code = code << 6U | (static_cast<unsigned char>(c) & 0x3FU);
  return code;
}

// Escapes `others` besides the characters of markup. Replaces the characters that XML forbids.
void append_markup_text(const TemplateValue& value, std::string_view others, std::string& to) {
  encode_value(value, '&', to, [&](std::string_view rest) {
    const std::string_view character = rest.substr(0, utf8_character_length(rest, 0));
    if (character.empty() || character == "\xEF\xBF\xBE" || character == "\xEF\xBF\xBF" ||
        (!http::is_value_char(rest[0]) && !is_among(rest[0], "\r\n")))
      to.append("\xEF\xBF\xBD");
    else if (character.size() > 1 && is_among(' ', others))  // some parsers split at Unicode's spaces too
      to.append("&#").append(std::to_string(code_point_of(character))) += ';';
    else if (is_among(rest[0], others))
      append_hex_escape("&#x", rest[0], to), to += ';';
    else
      to.append(escape_markup(character));
    return std::max<std::size_t>(character.size(), 1);
  });
}

}  // namespace

void ValueEscaper::scan() {
  using enum TemplatePlace;
  for (; scanned_ < to_.size(); ++scanned_) {
    const char c = to_[scanned_];
    if (place_ == kMarkup || place_ == kXml) {
      markup_.feed(text_from(begin_).substr(0, scanned_ + 1 - begin_));
    } else if (!is_header_place(place_)) {
      script_.feed(c);
    } else if (closer_ != 0) {
      if (c == '\\' && closer_ == '"') ++scanned_;
      if (c == closer_) closer_ = 0;
    } else if (c == '"' && place_ != kPolicy && place_ != kCookie) {
      closer_ = c;
    } else if ((c == '<' && place_ == kList) || (c == '=' && place_ == kRefresh)) {
      closer_ = '>', member_ = scanned_ + 1;
    } else if (c == ';' || (c == ',' && place_ != kCookie)) {
      member_ = scanned_ + 1;
    }
  }
}

void ValueEscaper::append_to_header(const TemplateValue& value) {
  using enum TemplatePlace;
  const std::string_view member = http::trim(text_from(member_));
  if (closer_ == '>') {
    thread_local std::string url;  // reused, because a hit must not allocate
    url.assign(member);
    append_link_part(value, 0, url);
    return percent_encode_only("<>\"' ", {std::string_view(url).substr(member.size())}, to_);
  }
  if (closer_ == '"') {
    return encode_value(value, '\\', to_, [this](std::string_view rest) {
      if (is_among(rest[0], "\"\\")) to_ += '\\';
      percent_encode_only({}, {rest.substr(0, 1)}, to_);
      return std::size_t{1};
    });
  }
  // A quote of a value must not make a later value appear to be quoted, or the reverse.
  const bool is_of_origin = value.kind == ValueKind::kResponse;
  if (place_ == kHeader || (value.is_header_copy && member.empty()) || (is_of_origin && place_ != kCookie)) {
    percent_encode_only({}, value, to_);
    scanned_ = to_.size();
  } else if (place_ == kCookie) {
    const bool is_name = member.find('=') == std::string_view::npos;
    const bool keeps_spaces = is_of_origin || value.kind == ValueKind::kCookie;
    percent_encode_only(keeps_spaces ? ";\"\\" : is_name ? ";\"\\, \t=" : ";\"\\, \t", value, to_);
  } else if (member.find("*=") != std::string_view::npos) {  // RFC 8187
    percent_encode_except(value.kind >= ValueKind::kPath ? "%" : "", value, to_);
  } else {
    percent_encode_only(place_ == kParameters ? ",;\"\\" : ",;\"\\ \t<>()'*", value, to_);
  }
}

void ValueEscaper::append_to_markup(const TemplateValue& value) {
  using State = MarkupScanner::State;
  using Content = MarkupScanner::Content;
  const State state = markup_.state();
  if (state == State::kTagName || state == State::kTag) {
    // Names have no escapes. The prefix keeps a value from naming a script or an event handler.
    if (!std::ranges::all_of(value.text, http::is_digit)) to_.append("x-");
    for (const char c : value.text) to_ += is_ascii_alnum(c) ? c : '-';
    return;
  }
  // Without a value, the next attribute would take its place.
  if (state == State::kBeforeValue && value.text.empty()) return static_cast<void>(to_.append("\"\""));
  std::string inner;
  TemplateValue outer = value;
  if (markup_.content() == Content::kUrl) {
    if (state == State::kValue) inner = text_from(begin_ + markup_.value_offset());
    const std::size_t known = inner.size();
    append_link_part(value, 0, inner);
    inner.erase(0, known);
  } else if (markup_.content() == Content::kScript) {
    append_script_value(value, markup_.script(), false, inner);
  } else if (markup_.content() == Content::kStyle) {
    append_style_value(value.text, inner);
  } else if (markup_.content() == Content::kDocument) {
    percent_encode_except({}, value, inner);
  }
  if (markup_.content() != Content::kText) {
    if (state == State::kRawText) return static_cast<void>(to_.append(inner));
    outer.text = inner;
  }
  const bool is_unquoted = state == State::kBeforeValue || (state == State::kValue && !markup_.is_quoted());
  if (state == State::kCdata) to_.append("]]>");
  append_markup_text(outer, is_unquoted ? " \t\r\n=`" : state == State::kComment ? "-!" : "", to_);
  if (state == State::kCdata) to_.append("<![CDATA[");
}

void ValueEscaper::append(const TemplateValue& value) {
  using enum TemplatePlace;
  // Some places search the text so far.
  const std::size_t searched = place_ < kText ? to_.size() - begin_ : 0;
  if (!spend_work(100 + searched + kWorkPerOutputByte * value.text.size(), "expanding a template")) return;
  if ((place_ == kHeader || place_ == kParameters) &&
      std::ranges::all_of(value.text, [](char c) { return is_ascii_alnum(c); }))
    return static_cast<void>(to_.append(value.text));
  append_encoded(value);
}

void ValueEscaper::append_encoded(const TemplateValue& value) {
  using enum TemplatePlace;
  switch (place_) {
    case kUrl:
      return append_url_part({value.text, value.kind}, begin_, to_);
    case kRedirect:
      return append_link_part(value, begin_, to_);
    case kText:
      return static_cast<void>(to_.append(value.text));
    case kOtherText:
      return percent_encode_only("<>\"\\\t", value, to_);
    case kOpaque:
      return percent_encode_except({}, value, to_);
    case kStyle:
      return append_style_value(value.text, to_);
    case kMarkup:
    case kXml:
      scan();
      return append_to_markup(value);
    case kJson:
    case kScript:
      // A name at the start of a script is a JSONP callback.
      if (place_ == kScript && (to_.size() == begin_ || text_from(begin_) == "/**/") &&
          has_only_word_and("_$.", value.text))
        return static_cast<void>(to_.append(value.text));
      scan();
      return append_script_value(value, script_, place_ == kJson, to_);
    default:
      scan();
      return append_to_header(value);
  }
}

}  // namespace meridian::config

#include "config/rules/value_template.h"

#include <algorithm>
#include <utility>

#include "config/load/diagnostics.h"
#include "config/rules/work_limits.h"
#include "lib/http/text/chars.h"
#include "lib/http/url/percent_decoding.h"
#include "lib/http/url/query_and_cookies.h"

namespace meridian::config {
namespace {

using NamedPlaceholder = std::pair<std::string_view, Placeholder>;
constexpr NamedPlaceholder kPlainPlaceholders[] = {
    {"scheme", kSchemePlaceholder}, {"host", kHostPlaceholder},       {"path", kPathPlaceholder},
    {"query", kQueryPlaceholder},   {"method", kMethodPlaceholder},   {"client", kClientPlaceholder},
    {"time", kTimePlaceholder},     {"country", kCountryPlaceholder}, {"request_id", kRequestIdPlaceholder}};
constexpr NamedPlaceholder kPrefixedPlaceholders[] = {{"cookie:", kCookiePlaceholder},
                                                      {"header:", kHeaderPlaceholder},
                                                      {"query:", kParameterPlaceholder},
                                                      {"response:", kResponsePlaceholder}};

// The variables of nginx and the placeholders of Caddy that have an equivalent.
constexpr std::pair<std::string_view, std::string_view> kForeignVariables[] = {
    {"remote_addr", "{client}"},
    {"remote_host", "{client}"},
    {"client_ip", "{client}"},
    {"proxy_add_x_forwarded_for", "{client}"},
    {"host", "{host}"},
    {"http_host", "{host}"},
    {"server_name", "{host}"},
    {"scheme", "{scheme}"},
    {"uri", "{path}"},
    {"document_uri", "{path}"},
    {"request_uri", "{path}{query}"},
    {"args", "{query}"},
    {"is_args", "{query}"},
    {"query_string", "{query}"},
    {"request_method", "{method}"},
    {"request_id", "{request_id}"},
    {"msec", "{time}"},
    {"geoip_country_code", "{country}"}};

bool is_word_character(char c) { return http::is_letter(c) || http::is_digit(c) || c == '_'; }

// Returns our spelling of another server's variable, or "" if there is none.
std::string equivalent_placeholder(std::string_view name) {
  for (const auto& [foreign, ours] : kForeignVariables) {
    if (foreign == name) return std::string(ours);
  }
  constexpr std::pair<std::string_view, std::string_view> kPrefixes[] = {
      {"http_", "header:"}, {"cookie_", "cookie:"}, {"arg_", "query:"}, {"upstream_http_", "response:"}};
  for (const auto& [foreign, ours] : kPrefixes) {
    if (!name.starts_with(foreign)) continue;
    std::string rest(name.substr(foreign.size()));
    if (foreign.ends_with("http_")) std::ranges::replace(rest, '_', '-');
    return std::string("{").append(ours).append(rest).append("}");
  }
  return {};
}

// Returns true if the text between two braces is meant as a placeholder. JSON, CSS and scripts have a quote
// or a space there.
bool looks_like_placeholder(std::string_view text) {
  const std::string_view name = text.substr(0, text.find('|'));
  const auto is_allowed = [](char c) {
    return is_word_character(c) || std::string_view(":.-[]").find(c) != std::string_view::npos;
  };
  return !name.empty() && is_word_character(name.front()) && std::ranges::all_of(name, is_allowed);
}

// Returns the position of the brace that closes the one at `open`, or npos. A filter may contain "{2}".
std::size_t find_closing_brace(std::string_view text, std::size_t open) {
  constexpr std::size_t kMaxPlaceholderBytes = 1024;
  int depth = 0;
  for (std::size_t i = open; i < std::min(text.size(), open + kMaxPlaceholderBytes); ++i) {
    if (text[i] == '{') ++depth;
    if (text[i] == '}' && --depth == 0) return i;
  }
  return std::string_view::npos;
}

// Returns the position of the "|" that starts the next filter, or the size of the text. Any other "|" belongs
// to a regular expression.
std::size_t find_next_filter(std::string_view text) {
  std::size_t at = text.find('|');
  for (; at != std::string_view::npos; at = text.find('|', at + 1)) {
    const std::string_view rest = text.substr(at + 1);
    if (rest == "lower" || rest.starts_with("lower|") || rest.starts_with("replace ") ||
        rest.starts_with("default "))
      break;
  }
  return std::min(at, text.size());
}

std::string_view first_header_in_lines(std::string_view lines, std::string_view name) {
  while (!lines.empty()) {
    const std::string_view line = lines.substr(0, lines.find('\n'));
    lines.remove_prefix(std::min(lines.size(), line.size() + 1));
    if (line.size() > name.size() && line[name.size()] == ':' &&
        http::equals_ignoring_case(line.substr(0, name.size()), name))
      return http::trim(line.substr(name.size() + 1, line.find('\r') - name.size() - 1));
  }
  return {};
}

}  // namespace

CapturePatterns make_capture_patterns(std::span<const std::string> paths) {
  if (paths.empty()) return nullptr;
  return std::make_shared<const std::vector<http::TextPattern>>(paths.begin(), paths.end());
}

bool TemplateInput::set_url(std::string_view scheme, std::string_view authority, std::string_view target,
                            const http::UriPolicy& policy) {
  if (http::make_cache_key(scheme, authority, target, policy, own_key_) == http::UriError::kNone) {
    set_url(own_key_, own_key_.target_for_origin());
    return true;
  }
  scheme_ = scheme;
  authority_ = path_ = query_ = {};
  captured_patterns_ = nullptr;
  return false;
}

void TemplateInput::set_url(const http::UrlCacheKey& key, std::string_view target) {
  scheme_ = key.scheme();
  authority_ = key.authority();
  path_ = key.path();
  if (key.has_query) path_ = path_.substr(0, path_.find('?'));
  query_ = target.substr(std::min(target.find('?'), target.size()));
  captured_patterns_ = nullptr;
}

std::string_view TemplateInput::capture(const CapturePatterns& patterns, std::size_t index) const {
  if (std::exchange(captured_patterns_, patterns.get()) != patterns.get()) {
    const auto matches = [this](const http::TextPattern& each) { return each.match(path_, captures_); };
    if (std::ranges::none_of(*patterns, matches)) captures_.clear();
  }
  return index < captures_.size() ? captures_[index] : std::string_view();
}

ValueTemplate::ValueTemplate(std::string_view text, TemplatePlace place, CapturePatterns patterns,
                             std::vector<std::string>* problems)
    : patterns_(std::move(patterns)), place_(place) {
  constexpr const char* kParsing = "parsing templates";
  while (!text.empty()) {
    const std::size_t open = std::min(text.find('{'), text.size());
    add_literal(text.substr(0, open));
    text.remove_prefix(open);
    if (!spend_work(8 * open, kParsing) || text.empty()) break;
    const std::size_t close = find_closing_brace(text, 0);
    if (!spend_work(2000, kParsing)) break;
    const std::string_view inner = close == std::string_view::npos ? "" : text.substr(1, close - 1);
    std::size_t consumed = 1;
    if (inner.size() > 2 && inner.starts_with('{') && inner.ends_with('}') &&
        looks_like_placeholder(inner.substr(1, inner.size() - 2))) {
      add_literal(inner);
      consumed = close + 1;
    } else if (looks_like_placeholder(inner)) {
      consumed = close + 1;
      Part part;
      if (const std::string problem = parse_placeholder(inner, part); problem.empty()) {
        placeholders_ |= part.source;
        parts_.push_back(std::move(part));
      } else {
        spend_work(50'000, kParsing);
        // The loader reports a "${NAME}" that it has not replaced.
        const bool is_variable = !parts_.empty() && parts_.back().text.ends_with('$');
        add_literal(text.substr(0, consumed));
        if (problems != nullptr && (!is_variable || place == TemplatePlace::kUrl))
          problems->push_back("found " + std::string(text.substr(0, consumed)) + problem);
      }
    } else {
      add_literal("{");
      if (problems != nullptr && place == TemplatePlace::kUrl)
        problems->push_back("found " + quote_for_error_message(text) + ", which is no placeholder");
    }
    text.remove_prefix(consumed);
  }
}

ValueTemplate ValueTemplate::literal(std::string_view text) {
  ValueTemplate made;
  made.add_literal(text);
  return made;
}

void ValueTemplate::mark_copies_of_header(std::string_view name) {
  for (Part& part : parts_) {
    // The body is escaped for whichever type a sole placeholder names.
    const bool is_whole = parts_.size() == 1 && place_ != TemplatePlace::kCookie;
    const bool is_header = part.source == kHeaderPlaceholder || part.source == kResponsePlaceholder;
    part.is_header_copy =
        is_header ? is_whole || http::equals_ignoring_case(part.text, name) ||
                        (http::equals_ignoring_case(part.text, "Access-Control-Request-Headers") &&
                         place_ == TemplatePlace::kList)
                  : is_whole && http::equals_ignoring_case(name, "Content-Type");
  }
}

void ValueTemplate::add_literal(std::string_view text) {
  if (text.empty()) return;
  if (parts_.empty() || parts_.back().source != kNoPlaceholder) parts_.emplace_back();
  parts_.back().text.append(text);
}

std::string ValueTemplate::parse_placeholder(std::string_view text, Part& to) const {
  const std::string_view name = text.substr(0, text.find('|'));
  std::vector<std::string_view> known;
  for (const auto& [word, source] : kPlainPlaceholders) {
    known.push_back(word);
    if (name == word) to.source = source;
  }
  for (const auto& [prefix, source] : kPrefixedPlaceholders) {
    if (!name.starts_with(prefix) || name == prefix) continue;
    to.source = source;
    to.text = name.substr(prefix.size());
  }
  if (name.size() == 1 && name[0] >= '1' && name[0] <= '9') {
    to.source = kCapturePlaceholder;
    to.capture = static_cast<std::size_t>(name[0] - '1');
    std::size_t count = patterns_ ? SIZE_MAX : 0;
    for (std::size_t i = 0; patterns_ && i < patterns_->size() &&
                            spend_work(16 + (*patterns_)[i].text().size(), "parsing templates");
         ++i)
      count = std::min(count, (*patterns_)[i].capture_count());
    if (to.capture >= count) return ", but `path` has only " + std::to_string(count) + " \"*\" or groups";
  }
  if (to.source == kNoPlaceholder) {
    std::string right = equivalent_placeholder(name);
    if (const std::string_view near = closest_known_key(name, known); right.empty() && !near.empty())
      right.append("{").append(near).append("}");
    return ", which is no placeholder; " +
           (right.empty() ? "allowed: {scheme}, {host}, {path}, {query}, {1} to {9}, {method}, {client}, "
                            "{country}, {time}, {request_id}, {header:NAME}, {cookie:NAME}, {query:NAME}"
                          : "write " + right);
  }
  for (text.remove_prefix(name.size()); !text.empty();) {
    text.remove_prefix(1);
    const std::size_t end = find_next_filter(text);
    if (std::string problem = parse_filter(text.substr(0, end), to.filters.emplace_back()); !problem.empty())
      return problem;
    text.remove_prefix(end);
    if (!spend_work(1000, "parsing templates") || !to.filters.back().regex) continue;
    std::string& replacement = to.replacements.emplace_back(to.filters.back().text);
    for (std::size_t at = 0; (at = replacement.find("\\\\", at)) != std::string::npos; ++at)
      replacement.erase(at, 1);
  }
  return {};
}

std::string ValueTemplate::parse_filter(std::string_view text, Filter& to) {
  const auto next_word = [&text] {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    return word;
  };
  const std::string_view name = next_word();
  if (name == "lower" && text.empty()) return {};
  if (text.empty() || (name != "default" && name != "replace"))
    return ", whose filter is not valid; allowed: |lower, |default TEXT, |replace REGEX TEXT";
  to.kind = name == "default" ? Filter::Kind::kDefault : Filter::Kind::kReplace;
  if (to.kind == Filter::Kind::kReplace) {
    Result<http::Regex> regex = http::Regex::compile(next_word());
    if (!regex) return ", whose regular expression is not valid: " + regex.error().context;
    if (!regex->is_valid_replacement(text)) return ", whose replacement names a group that does not exist";
    to.regex = *std::move(regex);
  }
  to.text = text;
  return {};
}

std::vector<std::string> ValueTemplate::request_header_names() const {
  std::vector<std::string> names;
  for (const Part& part : parts_) {
    if (part.source == kHeaderPlaceholder) names.push_back(part.text);
    if (part.source == kCookiePlaceholder) names.emplace_back("Cookie");
  }
  return names;
}

bool ValueTemplate::reads_response_header(std::string_view name) const {
  return std::ranges::any_of(parts_, [name](const Part& part) {
    return part.source == kResponsePlaceholder && http::equals_ignoring_case(part.text, name);
  });
}

std::string_view ValueTemplate::literal_prefix() const {
  return parts_.empty() || parts_[0].source != kNoPlaceholder ? std::string_view() : parts_[0].text;
}

std::string_view ValueTemplate::value_of(const Part& part, const TemplateInput& input,
                                         std::string& buffer) const {
  std::optional<std::string_view> found;
  const auto keep_first = [&](std::string_view name, std::string_view value, std::string_view whole) {
    spend_work(16 + whole.size(), "expanding a template");
    if (!found && name == part.text) found = value;
  };
  switch (part.source) {
    case kSchemePlaceholder:
      return input.scheme();
    case kHostPlaceholder:
      return input.authority();
    case kPathPlaceholder:
      return input.path();
    case kQueryPlaceholder:
      return input.query();
    case kCapturePlaceholder:
      return input.capture(patterns_, part.capture);
    case kMethodPlaceholder:
      return input.request->method_name;
    case kClientPlaceholder:
      return input.client;
    case kCountryPlaceholder:
      return input.country;
    case kRequestIdPlaceholder:
      return input.request_id;
    case kTimePlaceholder:
      buffer = std::to_string(input.wall_ms);
      return buffer.size() > 3 ? buffer.insert(buffer.size() - 3, ".") : buffer;
    case kHeaderPlaceholder:
      spend_work(8 * input.request->fields.size(), "expanding a template");
      return input.request->fields.combined_value(part.text, buffer);
    case kResponsePlaceholder:
      spend_work(2 * input.response_headers.size(), "expanding a template");
      return first_header_in_lines(input.response_headers, part.text);
    case kCookiePlaceholder:
      http::for_each_cookie(input.request->fields, keep_first);
      return found.value_or("");
    case kParameterPlaceholder:
      http::for_each_query_parameter(input.request->path, keep_first);
      return buffer = http::percent_decode(found.value_or(""), http::PlusSign::kSpace);
    case kNoPlaceholder:
      break;
  }
  return part.text;
}

TemplateValue::Kind ValueTemplate::kind_of_part(std::size_t index) const {
  using enum TemplateValue::Kind;
  switch (parts_[index].source) {
    case kSchemePlaceholder:
    case kHostPlaceholder:
      return kHost;
    case kPathPlaceholder:
      return kPath;
    case kCapturePlaceholder:
      return kCapture;
    case kQueryPlaceholder:
      return index > 0 && parts_[index - 1].source == kPathPlaceholder ? kQueryOfPath : kQuery;
    case kCookiePlaceholder:
      return kCookie;
    case kResponsePlaceholder:
      return kResponse;
    default:
      return kText;
  }
}

// Returns true if the result comes from `default`, and so has no text of the request.
bool ValueTemplate::apply_filters(const Part& part, std::string& value) {
  bool is_default = false;
  for (const Filter& filter : part.filters) {
    if (!spend_work(32 + 4 * value.size(), "applying filters")) break;
    if (filter.regex) filter.regex->replace_all(filter.text, value);
    if (filter.kind == Filter::Kind::kDefault && value.empty()) value = filter.text, is_default = true;
    if (filter.kind == Filter::Kind::kLower) std::ranges::transform(value, value.begin(), http::to_lower);
  }
  return is_default;
}

void ValueTemplate::append_to(const TemplateInput& input, TemplatePlace place, std::string& to) const {
  constexpr const char* kExpanding = "expanding a template";
  if (placeholders_ == 0) {
    if (spend_work(literal_prefix().size(), kExpanding)) to.append(literal_prefix());
    return;
  }
  // No expansion is unbounded, even if its caller has no budget.
  if (WorkBudget::current() == nullptr)
    return WorkBudget(kRequestWork).run([&] { append_to(input, place, to); });
  const std::size_t begin = to.size();
  ValueEscaper escaper(place, to);
  for (std::size_t i = 0; i < parts_.size() && spend_work(16 * parts_[i].text.size(), kExpanding); ++i) {
    const Part& part = parts_[i];
    if (part.source == kNoPlaceholder) {
      to.append(part.text);
      continue;
    }
    std::string buffer;
    TemplateValue value{value_of(part, input, buffer), kind_of_part(i), part.is_header_copy,
                        part.replacements};
    if (!part.filters.empty()) {
      buffer = std::string(value.text);
      // The author's text keeps its separators, as that of the origin does.
      if (apply_filters(part, buffer) && is_header_place(place)) value.kind = TemplateValue::Kind::kResponse;
      value.text = buffer;
    }
    escaper.append(value);
  }
  if (is_over_budget()) return to.resize(begin);
  if (!is_url_place(place)) return;
  // A capture at the start is a path, and cannot supply a scheme.
  if (parts_[0].source == kCapturePlaceholder && to.compare(begin, 1, "/") != 0) to.insert(begin, "/");
  // A leading "//" would name another host, chosen by the author of the link.
  const PlaceholderSet whole_urls =
      place == TemplatePlace::kUrl
          ? PlaceholderSet{kResponsePlaceholder}
          : PlaceholderSet{kResponsePlaceholder} | kHeaderPlaceholder | kParameterPlaceholder;
  if (!literal_prefix().starts_with("//") && (parts_[0].source & whole_urls) == 0 &&
      to.compare(begin, 2, "//") == 0)
    to.erase(begin, std::min(to.find_first_not_of('/', begin), to.size()) - begin - 1);
}

std::string ValueTemplate::expand(const TemplateInput& input, TemplatePlace place) const {
  std::string text;
  append_to(input, place, text);
  return text;
}

std::string advice_on_nginx_variable(std::string_view text, bool has_captures) {
  for (std::size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$', at + 1)) {
    std::size_t end = at + 1;
    while (end < text.size() && is_word_character(text[end])) ++end;
    const std::string name(text.substr(at + 1, end - at - 1));
    const bool is_capture = has_captures && !name.empty() && name[0] >= '1' && name[0] <= '9';
    const std::string right = is_capture ? std::string{'{', name[0], '}'} : equivalent_placeholder(name);
    const std::string found = "found $" + name + ", which is sent as text; ";
    if (!right.empty()) return std::string(found).append("write ").append(right);
    if (name.size() + 1 == text.size() && name.find('_') != std::string::npos)
      return found + "placeholders are written in braces, such as {client}";
  }
  return {};
}

}  // namespace meridian::config

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/rules/value_escaper.h"
#include "lib/http/message.h"
#include "lib/http/text/regex.h"
#include "lib/http/url/target_uri.h"

// The template language of redirects, rewrites, header values and fixed responses (docs/serve/rewrites.md).
namespace meridian::config {

// The source of a placeholder's value, as a bit of a PlaceholderSet.
enum Placeholder : std::uint16_t {
  kNoPlaceholder = 0,
  kSchemePlaceholder = 1U << 0U,
  kHostPlaceholder = 1U << 1U,
  kPathPlaceholder = 1U << 2U,
  kQueryPlaceholder = 1U << 3U,
  kCapturePlaceholder = 1U << 4U,
  kMethodPlaceholder = 1U << 5U,
  kClientPlaceholder = 1U << 6U,
  kTimePlaceholder = 1U << 7U,
  kRequestIdPlaceholder = 1U << 8U,
  kCountryPlaceholder = 1U << 9U,
  kCookiePlaceholder = 1U << 10U,
  kHeaderPlaceholder = 1U << 11U,
  kParameterPlaceholder = 1U << 12U,
  kResponsePlaceholder = 1U << 13U,
};
using PlaceholderSet = unsigned;
// The placeholders that the cache key determines.
inline constexpr PlaceholderSet kUrlPlaceholders =
    kSchemePlaceholder | kHostPlaceholder | kPathPlaceholder | kQueryPlaceholder | kCapturePlaceholder;
// The placeholders that a client chooses outside the cache key.
inline constexpr PlaceholderSet kVariantPlaceholders =
    kCountryPlaceholder | kCookiePlaceholder | kHeaderPlaceholder | kParameterPlaceholder;

// The path patterns of one rule. The first that matches supplies {1} to {9}. nullptr outside a rule.
using CapturePatterns = std::shared_ptr<const std::vector<http::TextPattern>>;
CapturePatterns make_capture_patterns(std::span<const std::string> paths);

// The values of one request. A caller need only set those that its templates use. Reusable.
class TemplateInput {
 public:
  // Normalizes the URL, and applies `policy` to its query. Returns false if the URL is invalid.
  [[nodiscard]] bool set_url(std::string_view scheme, std::string_view authority, std::string_view target,
                             const http::UriPolicy& policy = {});
  // Takes the path from `key` and the query from `target`. Both must outlive the use of this object.
  void set_url(const http::UrlCacheKey& key, std::string_view target);

  std::string_view scheme() const { return scheme_; }
  std::string_view authority() const { return authority_; }
  std::string_view path() const { return path_; }
  std::string_view query() const { return query_; }  // empty, or begins with "?"
  // Returns the text of a capture, counted from 0, or "" if there is none.
  std::string_view capture(const CapturePatterns& patterns, std::size_t index) const;

  const http::RequestHead* request = nullptr;
  std::string client;
  std::string country;
  std::string_view request_id;
  std::int64_t wall_ms = 0;
  std::string_view response_headers;  // header lines

 private:
  http::UrlCacheKey own_key_;
  std::string_view scheme_, authority_, path_, query_;
  mutable const void* captured_patterns_ = nullptr;  // the patterns that `captures_` belongs to
  mutable std::vector<std::string_view> captures_;
};

// A parsed template. Parsing and expanding spend from the current WorkBudget.
class ValueTemplate {
 public:
  ValueTemplate() = default;
  // Text that only looks like a placeholder stays as it is, and adds a sentence to `problems`.
  ValueTemplate(std::string_view text, TemplatePlace place, CapturePatterns patterns,
                std::vector<std::string>* problems = nullptr);
  static ValueTemplate literal(std::string_view text);
  // Lets placeholders that copy a whole header into the header `name` keep their separators.
  void mark_copies_of_header(std::string_view name);

  bool empty() const { return parts_.empty(); }
  PlaceholderSet placeholders() const { return placeholders_; }
  // Returns the request headers that the result depends on. A cookie counts as the header Cookie.
  std::vector<std::string> request_header_names() const;
  bool reads_response_header(std::string_view name) const;
  // Returns the text before the first placeholder.
  std::string_view literal_prefix() const;

  void append_to(const TemplateInput& input, std::string& to) const { append_to(input, place_, to); }
  std::string expand(const TemplateInput& input) const { return expand(input, place_); }
  // For a body, whose place is known only when the response's headers are final.
  std::string expand(const TemplateInput& input, TemplatePlace place) const;

 private:
  struct Filter {
    enum class Kind : std::uint8_t { kLower, kDefault, kReplace } kind = Kind::kLower;
    std::optional<http::Regex> regex = {};
    std::string text = {};
  };
  struct Part {
    Placeholder source = kNoPlaceholder;
    std::string text = {};  // literal text, or the name of a cookie, header or parameter
    std::size_t capture = 0;
    std::vector<Filter> filters = {};
    std::vector<std::string> replacements = {};  // see TemplateValue
    bool is_header_copy = false;
  };

  // Each returns a sentence about the problem, or "" on success.
  std::string parse_placeholder(std::string_view text, Part& to) const;
  static std::string parse_filter(std::string_view text, Filter& to);
  void add_literal(std::string_view text);
  std::string_view value_of(const Part& part, const TemplateInput& input, std::string& buffer) const;
  static bool apply_filters(const Part& part, std::string& value);
  TemplateValue::Kind kind_of_part(std::size_t index) const;
  void append_to(const TemplateInput& input, TemplatePlace place, std::string& to) const;

  std::vector<Part> parts_;
  CapturePatterns patterns_;
  PlaceholderSet placeholders_ = 0;
  TemplatePlace place_ = TemplatePlace::kText;
};

// Returns advice if the text has a variable of nginx, such as $remote_addr; otherwise "".
std::string advice_on_nginx_variable(std::string_view text, bool has_captures);

}  // namespace meridian::config

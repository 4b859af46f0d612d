#include "lib/http/h2/message_validator.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <charconv>

#include "lib/http/message.h"

namespace meridian::http::h2 {
namespace {

constexpr unsigned kSeenMethod = 1U << 0U;
constexpr unsigned kSeenScheme = 1U << 1U;
constexpr unsigned kSeenPath = 1U << 2U;
constexpr unsigned kSeenAuthority = 1U << 3U;
constexpr unsigned kSeenProtocol = 1U << 4U;
constexpr unsigned kSeenHost = 1U << 5U;
constexpr unsigned kSeenStatus = 1U << 6U;
constexpr unsigned kSeenRegularField = 1U << 7U;

bool passes_check(int (*check)(const std::uint8_t*, std::size_t), std::string_view text) {
  return check(reinterpret_cast<const std::uint8_t*>(text.data()), text.size()) != 0;
}

// Returns true for a valid :authority or Host value. RFC 9113 section 8.3.1 forbids userinfo in it.
bool is_valid_authority_field(std::string_view value) {
  return passes_check(nghttp2_check_authority, value) && value.find('@') == std::string_view::npos;
}

// Returns true for a valid URI scheme (RFC 3986 section 3.1).
bool is_valid_scheme_field(std::string_view value) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  return !value.empty() && is_letter(value.front()) && std::all_of(value.begin(), value.end(), [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.';
  });
}

// Parses a decimal field value. Returns nullopt unless it is all digits and fits in 63 bits.
std::optional<std::uint64_t> parse_numeric_field(std::string_view value) {
  std::uint64_t number = 0;
  const char* const end = value.data() + value.size();
  const auto [stop, error] = std::from_chars(value.data(), end, number);
  if (error != std::errc() || stop != end || number > std::uint64_t{INT64_MAX}) return std::nullopt;
  return number;
}

// Returns true for connection-specific headers, which HTTP/2 forbids (RFC 9113 section 8.2.2).
bool is_connection_specific_field(std::string_view name, std::string_view value) {
  if (name == "te") return !equals_ignoring_case(value, "trailers");
  return name == "connection" || name == "keep-alive" || name == "proxy-connection" ||
         name == "transfer-encoding" || name == "upgrade";
}

}  // namespace

MessageValidator::FieldResult MessageValidator::on_field(std::string_view name, std::string_view value) {
  if (!passes_check(nghttp2_check_header_name, name) || !passes_check(nghttp2_check_header_value, value))
    return FieldResult::kMalformed;
  const bool is_valid =
      name.starts_with(':') ? accept_pseudo_field(name, value) : accept_regular_field(name, value);
  if (!is_valid) return FieldResult::kMalformed;
  // Drop Content-Length from a 204 response instead of rejecting it. RFC 9110 section 8.6 forbids the header
  // there, but many servers send "Content-Length: 0".
  return status_ == 204 && name == "content-length" ? FieldResult::kDrop : FieldResult::kValid;
}

bool MessageValidator::record_unique_field(unsigned field, std::string_view value) {
  if (has_seen_fields(field) || value.empty()) return false;
  seen_ |= field;
  return true;
}

bool MessageValidator::accept_pseudo_field(std::string_view name, std::string_view value) {
  if (has_head_ || has_seen_fields(kSeenRegularField)) return false;
  if (kind_ != Kind::kRequest) {
    status_ = parse_numeric_field(value).value_or(0);
    return name == ":status" && record_unique_field(kSeenStatus, value) && value.size() == 3 &&
           status_ >= 100 && status_ != 101;
  }
  if (name == ":method") {
    is_connect_ = value == "CONNECT";
    is_options_ = value == "OPTIONS";
    return record_unique_field(kSeenMethod, value) && passes_check(nghttp2_check_method, value);
  }
  if (name == ":scheme") {
    has_http_scheme_ = equals_ignoring_case(value, "http") || equals_ignoring_case(value, "https");
    return record_unique_field(kSeenScheme, value) && is_valid_scheme_field(value);
  }
  if (name == ":path") {
    has_absolute_path_ = value.starts_with('/');
    has_asterisk_path_ = value == "*";
    return record_unique_field(kSeenPath, value) && passes_check(nghttp2_check_path, value);
  }
  if (name == ":authority")
    return record_unique_field(kSeenAuthority, value) && is_valid_authority_field(value);
  // Accept :protocol, because the server always enables extended CONNECT (RFC 8441).
  return name == ":protocol" && record_unique_field(kSeenProtocol, trim(value));
}

bool MessageValidator::accept_regular_field(std::string_view name, std::string_view value) {
  seen_ |= kSeenRegularField;
  if (name == "host" && kind_ == Kind::kRequest)
    return record_unique_field(kSeenHost, value) && is_valid_authority_field(value);
  if (name != "content-length") return !is_connection_specific_field(name, value);
  if (content_length_ || status_ / 100 == 1 || (status_ == 204 && value != "0")) return false;
  content_length_ = parse_numeric_field(value);
  return content_length_.has_value();
}

bool MessageValidator::is_valid_request() const {
  if (is_connect_ && !has_seen_fields(kSeenProtocol))
    return has_seen_fields(kSeenAuthority) && !has_seen_fields(kSeenScheme) && !has_seen_fields(kSeenPath);
  if (!has_seen_fields(kSeenMethod | kSeenScheme | kSeenPath)) return false;
  if (!has_seen_fields(kSeenAuthority) && !has_seen_fields(kSeenHost)) return false;
  if (has_seen_fields(kSeenProtocol) && !(is_connect_ && has_seen_fields(kSeenAuthority))) return false;
  return !has_http_scheme_ || has_absolute_path_ || (is_options_ && has_asterisk_path_);
}

bool MessageValidator::on_fields_end(bool ends_stream) {
  // A second header block holds trailers, and must end the stream.
  if (has_head_) return ends_stream;
  if (kind_ == Kind::kRequest) {
    if (is_connect_ && !has_seen_fields(kSeenProtocol)) content_length_.reset();
    has_head_ = true;
    return is_valid_request();
  }
  if (!has_seen_fields(kSeenStatus)) return false;
  if (status_ / 100 == 1) {
    *this = MessageValidator(kind_);
    return true;
  }
  if (kind_ == Kind::kResponseToHead || status_ == 204 || status_ == 304) content_length_ = 0;
  has_head_ = true;
  return true;
}

bool MessageValidator::on_data(std::size_t bytes) {
  body_bytes_ += bytes;
  return has_head_ && body_bytes_ <= content_length_.value_or(body_bytes_);
}

bool MessageValidator::is_valid_at_end_of_stream() const {
  return has_head_ && body_bytes_ == content_length_.value_or(body_bytes_);
}

}  // namespace meridian::http::h2

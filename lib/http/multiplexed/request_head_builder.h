#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/allocation_meter.h"
#include "lib/http/bad_message.h"
#include "lib/http/endpoints/server.h"

namespace meridian::http {

// Limits the total memory of one connection's request headers, because compression lets a few bytes expand to
// many. Requests with identical cookies or credentials share one copy. Outlives its requests.
class HeaderMemoryBudget {
 public:
  static constexpr std::size_t kMaxBytes = std::size_t{512} << 10U;

  bool is_full();
  void charge_bytes(std::size_t bytes) {
    bytes_ += bytes;
    if (bytes_ > kMaxBytes / 16) AllocationMeter::charge(bytes);
  }
  void release_bytes(std::size_t bytes) { bytes_ -= bytes; }
  enum SharedHeader : std::uint8_t { kCookies, kCredentials, kSharedCount };
  std::shared_ptr<const std::string> intern_value(SharedHeader kind, std::string_view value);

 private:
  std::size_t bytes_ = 0;
  std::array<std::shared_ptr<const std::string>, kSharedCount> last_;
};

// Checks the fields of one header block against the same limits as HTTP/1.1.
class HeaderLimitChecker {
 public:
  // Returns the header block size above which the stream is reset without an error response.
  static std::size_t hard_limit_bytes(const ServerLimits& limits) {
    return 4 * (limits.request_line_bytes + limits.header_bytes);
  }
  // Counts a field. Returns false if this field or an earlier one exceeded a limit.
  bool count_and_check_field(std::string_view name, std::string_view value, const ServerLimits& limits);
  std::optional<BadMessageReason> exceeded_limit() const { return excess_; }
  bool exceeds_hard_limit(const ServerLimits& limits) const { return read_bytes_ > hard_limit_bytes(limits); }

 private:
  std::size_t line_bytes_ = 0;
  std::size_t bytes_ = 0;
  std::size_t count_ = 0;
  std::size_t read_bytes_ = 0;
  bool has_cookie_ = false;
  std::optional<BadMessageReason> excess_;
};

// Converts HTTP/2 or HTTP/3 request fields into the equivalent HTTP/1.1 request head, with Host and a single
// Cookie header (RFC 9113 section 8.2.3). A WebSocket CONNECT becomes a GET with Upgrade (RFC 8441).
class RequestHeadBuilder {
 public:
  explicit RequestHeadBuilder(HeaderMemoryBudget& memory);
  ~RequestHeadBuilder();
  RequestHeadBuilder(const RequestHeadBuilder&) = delete;
  RequestHeadBuilder& operator=(const RequestHeadBuilder&) = delete;

  // Adds a field that nghttp2 or nghttp3 has validated. Returns false if the header block is far over the
  // limit.
  bool add_field(std::string_view name, std::string_view value, const ServerLimits& limits);
  // Builds and validates the request head after the last field. `scheme` is the connection's scheme. On
  // error, returns the reason and discards the fields.
  std::optional<BadMessageReason> finish(Version version, std::string_view scheme,
                                         const ServerLimits& limits);

  const RequestHead& head() const { return buffers_.head; }
  std::optional<std::uint64_t> content_length() const { return length_; }
  bool expects_continue() const { return expects_continue_; }
  bool is_websocket() const { return is_websocket_; }
  // Returns true if Content-Type denotes gRPC. Valid even if the request was rejected.
  bool has_grpc_content_type() const { return has_grpc_content_type_; }
  bool has_priority_header() const { return has_priority_header_; }

 private:
  enum Pseudo : std::uint8_t { kMethod, kScheme, kAuthority, kPath, kProtocol, kPseudoCount };
  // An offset and size in the text buffer, used instead of a view because the buffer may reallocate.
  struct TextRange {
    std::uint32_t at = 0;
    std::uint32_t size = 0;
  };
  struct StoredField {
    FieldId id;
    TextRange name;  // header name; set only if `id` is kOther
    TextRange value;
  };
  // The request's buffers, pooled per thread for reuse by later requests.
  struct Buffers {
    std::string text;
    std::vector<StoredField> placed;
    RequestHead head;
  };
  static std::vector<Buffers>& buffer_pool();

  TextRange store_text(std::string_view text);
  std::string_view stored_text(TextRange place) const {
    return {buffers_.text.data() + place.at, place.size};
  }
  void convert_to_websocket_upgrade();
  std::optional<BadMessageReason> make_head(std::string_view scheme);
  std::optional<BadMessageReason> check_target();
  std::optional<BadMessageReason> check_body_headers(const ServerLimits& limits);

  HeaderMemoryBudget& memory_;
  Buffers buffers_;
  HeaderLimitChecker count_;
  std::array<TextRange, kPseudoCount> pseudo_{};
  std::string crumbs_;
  std::shared_ptr<const std::string> cookies_;
  std::shared_ptr<const std::string> credentials_;  // value of the first Authorization header
  std::size_t counted_bytes_ = 0;                   // bytes charged to `memory_`
  std::optional<std::uint64_t> length_;
  bool expects_continue_ = false;
  bool is_websocket_ = false;
  bool has_priority_header_ = false;
  bool has_grpc_content_type_ = false;
};

}  // namespace meridian::http

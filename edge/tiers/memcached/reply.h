#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>

#include "lib/base/bytes.h"

namespace meridian::memcached {

// One parsed memcached reply, or one line of a multi-line reply.
struct Reply {
  enum class Kind : std::uint8_t {
    kNeedMoreData,  // incomplete: more input is needed
    kValue,         // a VALUE reply with key and data
    kTooLarge,      // a value longer than allowed; its bytes are skipped
    kStat,          // a STAT line with name and number (0 if not numeric)
    kEnd,           // END of a get or stats reply
    kStored,
    kNotStored,
    kDeleted,
    kNotFound,
    kServerError,         // the server reported an error; the connection can still be used
    kTooManyConnections,  // the server has reached its connection limit, and closes this one
    kProtocolError,       // a violation of the protocol; further data cannot be trusted
  };
  Kind kind = Kind::kNeedMoreData;
  std::string_view name = {};  // key or statistic name; valid until the next call of the reader
  SharedBytes value = {};
  std::uint64_t number = 0;
};

// State machine that parses the memcached text protocol (protocol.txt), without I/O. It trusts no lengths: a
// value longer than `max_value` is skipped without allocation, and line length is limited. Owned by one
// connection.
class ReplyReader {
 public:
  explicit ReplyReader(std::size_t max_value) : max_value_(max_value) {}

  // Returns the non-empty buffer to receive into. While a value is being read, this is the value's own
  // memory.
  std::span<char> receive_buffer();
  void commit_received_bytes(std::size_t bytes);
  Reply parse_next_reply();
  // Resets the parser for another connection.
  void reset();

  static constexpr std::size_t kBufferBytes = 16 * 1024;
  static constexpr std::size_t kMaxLine = 1024;
  // Maximum size of an oversized value that the parser skips. A larger value is a protocol error and closes
  // the connection.
  static constexpr std::uint64_t kMaxSkipped = 1ULL << 30U;

 private:
  enum class State : std::uint8_t { kLine, kValue, kSkip, kBroken };

  Reply read_line();
  Reply parse_line(std::string_view line);
  Reply begin_value(std::string_view rest);
  Reply finish_value();
  Reply skip_value();
  Reply protocol_error();
  std::string_view unparsed_bytes() const { return {buffer_.get() + begin_, end_ - begin_}; }

  const std::size_t max_value_;
  State state_ = State::kLine;
  std::unique_ptr<char[]> buffer_;
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  Ref<RefCountedBuffer> value_;  // the value being read, with space for the trailing CRLF
  std::size_t value_size_ = 0;
  std::size_t value_filled_ = 0;
  std::uint64_t left_to_skip_ = 0;
  char name_[256] = {};
  std::size_t name_size_ = 0;
};

}  // namespace meridian::memcached

#include "edge/tiers/memcached/reply.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>

namespace meridian::memcached {
namespace {

constexpr std::string_view kLineEnd = "\r\n";

// Removes and returns the next space-delimited word of `rest`.
std::string_view consume_word(std::string_view& rest) {
  const std::size_t space = std::min(rest.find(' '), rest.size());
  const std::string_view word = rest.substr(0, space);
  rest.remove_prefix(std::min(space + 1, rest.size()));
  return word;
}

// Parses a decimal number. Returns nullopt unless the text consists entirely of digits.
std::optional<std::uint64_t> parse_decimal(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool begins(std::string_view line, std::string_view word) {
  return line.substr(0, word.size()) == word && (line.size() == word.size() || line[word.size()] == ' ');
}

}  // namespace

std::span<char> ReplyReader::receive_buffer() {
  if (state_ == State::kValue) {
    return {value_->data() + value_filled_, value_size_ + kLineEnd.size() - value_filled_};
  }
  if (!buffer_) buffer_.reset(new char[kBufferBytes]);
  if (begin_ == end_) begin_ = end_ = 0;
  if (end_ == kBufferBytes) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, end_ - begin_);
    end_ -= begin_;
    begin_ = 0;
  }
  return {buffer_.get() + end_, kBufferBytes - end_};
}

void ReplyReader::commit_received_bytes(std::size_t bytes) {
  (state_ == State::kValue ? value_filled_ : end_) += bytes;
}

void ReplyReader::reset() {
  state_ = State::kLine;
  begin_ = end_ = 0;
  value_.reset();
}

Reply ReplyReader::parse_next_reply() {
  switch (state_) {
    case State::kLine:
      return read_line();
    case State::kValue:
      return finish_value();
    case State::kSkip:
      return skip_value();
    case State::kBroken:
      break;
  }
  return {.kind = Reply::Kind::kProtocolError};
}

Reply ReplyReader::protocol_error() {
  state_ = State::kBroken;
  return {.kind = Reply::Kind::kProtocolError};
}

Reply ReplyReader::read_line() {
  const std::string_view bytes = unparsed_bytes().substr(0, kMaxLine);
  const std::size_t end = bytes.find('\n');
  if (end == std::string_view::npos) return bytes.size() == kMaxLine ? protocol_error() : Reply{};
  if (end == 0 || bytes[end - 1] != '\r') return protocol_error();
  begin_ += end + 1;
  return parse_line(bytes.substr(0, end - 1));
}

Reply ReplyReader::parse_line(std::string_view line) {
  using Kind = Reply::Kind;
  if (begins(line, "VALUE")) return begin_value(line.substr(std::min<std::size_t>(6, line.size())));
  if (begins(line, "STAT")) {
    line.remove_prefix(std::min<std::size_t>(5, line.size()));
    const std::string_view name = consume_word(line);
    return {.kind = Kind::kStat, .name = name, .number = parse_decimal(line).value_or(0)};
  }
  if (line == "END") return {.kind = Kind::kEnd};
  if (line == "STORED") return {.kind = Kind::kStored};
  if (line == "NOT_STORED") return {.kind = Kind::kNotStored};
  if (line == "DELETED") return {.kind = Kind::kDeleted};
  if (line == "NOT_FOUND") return {.kind = Kind::kNotFound};
  if (begins(line, "SERVER_ERROR")) return {.kind = Kind::kServerError};
  if (line == "ERROR Too many open connections") return {.kind = Kind::kTooManyConnections};
  return protocol_error();
}

// Parses "<key> <flags> <bytes>". The fourth word, sent only in reply to "gets", is not expected.
Reply ReplyReader::begin_value(std::string_view rest) {
  const std::string_view name = consume_word(rest);
  const auto flags = parse_decimal(consume_word(rest));
  const auto size = parse_decimal(rest);
  if (name.empty() || name.size() > sizeof name_ || !flags || !size || *size > kMaxSkipped)
    return protocol_error();
  name_size_ = name.copy(name_, sizeof name_);
  if (*size > max_value_) {
    state_ = State::kSkip;
    left_to_skip_ = *size + kLineEnd.size();
    return skip_value();
  }
  state_ = State::kValue;
  value_size_ = static_cast<std::size_t>(*size);
  value_ = RefCountedBuffer::allocate(value_size_ + kLineEnd.size());
  value_filled_ = unparsed_bytes().copy(value_->data(), value_size_ + kLineEnd.size());
  begin_ += value_filled_;
  return finish_value();
}

Reply ReplyReader::finish_value() {
  if (value_filled_ < value_size_ + kLineEnd.size()) return {};
  const char* data = value_->data();
  if (std::string_view(data + value_size_, kLineEnd.size()) != kLineEnd) return protocol_error();
  state_ = State::kLine;
  return {.kind = Reply::Kind::kValue,
          .name = {name_, name_size_},
          .value = {std::move(value_), data, value_size_}};
}

Reply ReplyReader::skip_value() {
  const std::uint64_t now = std::min<std::uint64_t>(left_to_skip_, end_ - begin_);
  begin_ += static_cast<std::size_t>(now);
  left_to_skip_ -= now;
  if (left_to_skip_ != 0) return {};
  state_ = State::kLine;
  return {.kind = Reply::Kind::kTooLarge, .name = {name_, name_size_}};
}

}  // namespace meridian::memcached

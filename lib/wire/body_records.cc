#include "lib/wire/body_records.h"

#include <algorithm>
#include <span>
#include <utility>

#include "lib/base/check.h"

namespace meridian::wire {
namespace {

constexpr std::size_t kRecordSizeBytes = 4;

void put_record_number(std::uint64_t number, std::span<char> to) {
  for (std::size_t i = to.size(); i-- > 0; number >>= 8U) to[i] = static_cast<char>(number & 0xffU);
}

std::uint64_t get_record_number(std::span<const char> from) {
  std::uint64_t number = 0;
  for (const char byte : from) number = (number << 8U) | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

RecordHeader BodyRecordEncoder::next_record_header(std::string_view payload) {
  CHECK(payload.size() <= kMaxRecordPayloadBytes);
  if (!payload.empty()) hash_.add(payload);
  RecordHeader header{};
  put_record_number(payload.size(), std::span(header).first(kRecordSizeBytes));
  put_record_number(hash_.value(), std::span(header).subspan(kRecordSizeBytes));
  return header;
}

std::string_view describe(BodyRecordError error) {
  switch (error) {
    case BodyRecordError::kNone:
      return "no error";
    case BodyRecordError::kRecordTooLarge:
      return "a record has an invalid size";
    case BodyRecordError::kDigestMismatch:
      return "the digest does not match";
    case BodyRecordError::kLengthMismatch:
      return "the length is not the announced one";
    case BodyRecordError::kDataAfterEnd:
      return "data follows the final digest";
    case BodyRecordError::kFinalRecordMissing:
      return "the final digest is missing";
  }
  CHECK(false);
}

BodyRecordError BodyRecordDecoder::feed(const SharedBytes& input, std::deque<SharedBytes>& verified) {
  for (std::size_t at = 0; at < input.size && error_ == BodyRecordError::kNone;) {
    if (has_ended_) return error_ = BodyRecordError::kDataAfterEnd;
    if (header_bytes_ < kRecordHeaderBytes) {
      const std::size_t size = std::min(kRecordHeaderBytes - header_bytes_, input.size - at);
      std::copy_n(input.data + at, size, header_.data() + header_bytes_);
      header_bytes_ += size;
      at += size;
      if (header_bytes_ < kRecordHeaderBytes) break;
      error_ = begin_record();
    } else {
      const std::size_t size = std::min(missing_bytes_, input.size - at);
      held_.push_back(input.subrange(at, size));
      hash_.add(held_.back().view());
      missing_bytes_ -= size;
      at += size;
    }
    if (error_ == BodyRecordError::kNone && missing_bytes_ == 0) error_ = end_record(verified);
  }
  return error_;
}

BodyRecordError BodyRecordDecoder::begin_record() {
  const std::uint64_t size = get_record_number(std::span(header_).first(kRecordSizeBytes));
  if (size > kMaxRecordPayloadBytes) return BodyRecordError::kRecordTooLarge;
  if (length_ && size > *length_ - verified_bytes_) return BodyRecordError::kLengthMismatch;
  payload_bytes_ = missing_bytes_ = static_cast<std::size_t>(size);
  return BodyRecordError::kNone;
}

BodyRecordError BodyRecordDecoder::end_record(std::deque<SharedBytes>& verified) {
  if (get_record_number(std::span(header_).subspan(kRecordSizeBytes)) != hash_.value())
    return BodyRecordError::kDigestMismatch;
  header_bytes_ = 0;
  verified_bytes_ += payload_bytes_;
  has_ended_ = payload_bytes_ == 0;
  if (length_ == verified_bytes_) return BodyRecordError::kNone;
  if (has_ended_ && length_) return BodyRecordError::kLengthMismatch;
  release_payloads(verified);
  return BodyRecordError::kNone;
}

BodyRecordError BodyRecordDecoder::finish(std::deque<SharedBytes>& verified) {
  if (error_ == BodyRecordError::kNone && !has_ended_) error_ = BodyRecordError::kFinalRecordMissing;
  if (error_ == BodyRecordError::kNone) release_payloads(verified);
  return error_;
}

void BodyRecordDecoder::release_payloads(std::deque<SharedBytes>& verified) {
  for (SharedBytes& piece : held_) verified.push_back(std::move(piece));
  held_.clear();
}

}  // namespace meridian::wire

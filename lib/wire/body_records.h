#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/hash.h"

// The checksummed framing of bodies sent between edges (docs/internals/peer-protocol.md#body-digests). A body
// is a sequence of records, and an empty record ends it. Each record has:
// - 4 bytes, big-endian: the payload size
// - 8 bytes, big-endian: the XXH3 hash of the body so far, including this payload
// - the payload
namespace meridian::wire {

inline constexpr std::size_t kRecordHeaderBytes = 12;
inline constexpr std::size_t kMaxRecordPayloadBytes = std::size_t{64} << 10U;
using RecordHeader = std::array<char, kRecordHeaderBytes>;

// Computes the record headers of one body.
class BodyRecordEncoder {
 public:
  // Returns the header of the next record. An empty payload gives the final record.
  RecordHeader next_record_header(std::string_view payload);

 private:
  IncrementalHash hash_;
};

enum class BodyRecordError : std::uint8_t {
  kNone,
  kRecordTooLarge,
  kDigestMismatch,
  kLengthMismatch,
  kDataAfterEnd,
  kFinalRecordMissing,
};
// Returns a description of `error` for log messages.
std::string_view describe(BodyRecordError error);

// Decodes and verifies the records of one body, without copying the payloads. A payload is released only
// after its digest has matched, so the output is always a prefix of the body that was sent. If the body's
// `length` is known, the last payload is withheld until finish(), so that a failed body never looks complete.
// After an error all calls return that error.
class BodyRecordDecoder {
 public:
  explicit BodyRecordDecoder(std::optional<std::uint64_t> length) : length_(length) {}

  // Consumes input that may be split anywhere, and appends released payloads to `verified`.
  [[nodiscard]] BodyRecordError feed(const SharedBytes& input, std::deque<SharedBytes>& verified);
  // Signals the end of the input, and appends any verified payload that was still held back to `verified`.
  // Returns an error if the final record is missing.
  [[nodiscard]] BodyRecordError finish(std::deque<SharedBytes>& verified);
  // Returns the number of body bytes whose digest has matched.
  std::uint64_t verified_bytes() const { return verified_bytes_; }

 private:
  BodyRecordError begin_record();
  BodyRecordError end_record(std::deque<SharedBytes>& verified);
  void release_payloads(std::deque<SharedBytes>& verified);

  const std::optional<std::uint64_t> length_;
  IncrementalHash hash_;
  RecordHeader header_{};
  std::size_t header_bytes_ = 0;   // bytes of the current record's header received so far
  std::size_t payload_bytes_ = 0;  // payload size declared by the current record's header
  std::size_t missing_bytes_ = 0;  // payload bytes of the current record still to be received
  std::vector<SharedBytes> held_;
  std::uint64_t verified_bytes_ = 0;
  bool has_ended_ = false;
  BodyRecordError error_ = BodyRecordError::kNone;
};

}  // namespace meridian::wire

#pragma once

#include <algorithm>
#include <cstdint>

namespace meridian::ssd {

// Direct I/O transfers multiples of kPageBytes; records are aligned to kRecordAlignment.
inline constexpr std::uint64_t kPageBytes = 4096;
inline constexpr std::uint64_t kRecordAlignment = 64;

constexpr std::uint64_t round_up(std::uint64_t bytes, std::uint64_t multiple) {
  return (bytes + multiple - 1) / multiple * multiple;
}

// Six-bit size classes, in pages: exact up to 32 pages, then in steps of 8 pages up to 288.
struct PageSizeClass {
  static constexpr unsigned kCount = 64;
  static constexpr unsigned kExact = 32;
  static constexpr unsigned kStep = 8;
  static constexpr std::uint64_t kMaxPages = kExact + (kCount - kExact) * kStep;

  static constexpr unsigned class_for_page_count(std::uint64_t pages) {
    if (pages <= kExact) return static_cast<unsigned>(std::max<std::uint64_t>(pages, 1) - 1);
    return static_cast<unsigned>(kExact - 1 + (pages - kExact + kStep - 1) / kStep);
  }
  static constexpr std::uint64_t page_count(unsigned page_class) {
    if (page_class < kExact) return page_class + 1;
    return kExact + std::uint64_t{page_class - kExact + 1} * kStep;
  }
};

// The index entry of one record, in 48 bits: its position in the file (up to 16 TiB), the number of pages
// that one read needs to fetch all of it, its kind, and how often it was requested since it was written.
class RecordLocation {
 public:
  enum class Kind : std::uint8_t { kNone, kObject, kHead, kChunk };
  static constexpr unsigned kLocationBits = 38;
  static constexpr std::uint64_t kMaxBytes = kRecordAlignment << kLocationBits;
  static constexpr unsigned kMaxFrequency = 3;

  RecordLocation() = default;
  explicit RecordLocation(std::uint64_t value) : value_(value) {}
  RecordLocation(std::uint64_t offset, std::uint64_t bytes, Kind kind)
      : value_(offset / kRecordAlignment |
               std::uint64_t{PageSizeClass::class_for_page_count(
                   (offset % kPageBytes + bytes + kPageBytes - 1) / kPageBytes)}
                   << kClassShift |
               std::uint64_t{static_cast<std::uint8_t>(kind)} << kKindShift) {}

  std::uint64_t value() const { return value_; }
  std::uint64_t offset() const { return (value_ & kLocationMask) * kRecordAlignment; }
  // Returns the number of bytes to read, counted from the start of the record's first page.
  std::uint64_t read_size_bytes() const {
    return PageSizeClass::page_count(value_ >> kClassShift & 63U) * kPageBytes;
  }
  Kind kind() const { return static_cast<Kind>(value_ >> kKindShift & 3U); }
  unsigned hit_count() const { return static_cast<unsigned>(value_ >> kFrequencyShift & 3U); }
  RecordLocation with_incremented_hit_count() const {
    return hit_count() == kMaxFrequency ? *this : RecordLocation(value_ + kFrequencyOne);
  }

 private:
  static constexpr unsigned kClassShift = kLocationBits;
  static constexpr unsigned kFrequencyShift = kClassShift + 6;
  static constexpr unsigned kKindShift = kFrequencyShift + 2;
  static constexpr std::uint64_t kFrequencyOne = 1ULL << kFrequencyShift;
  static constexpr std::uint64_t kLocationMask = (1ULL << kLocationBits) - 1;
  std::uint64_t value_ = 0;
};

}  // namespace meridian::ssd

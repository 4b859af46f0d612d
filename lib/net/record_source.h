#pragma once

#include <sys/uio.h>

#include <cstddef>

namespace meridian {

// Cuts the parts of one write into TLS records of at most 16 KiB (RFC 8446 section 5.1): large parts are used
// in place, small parts are copied together so that they share a record.
class TlsRecordSplitter {
 public:
  static constexpr std::size_t kRecordBytes = 16384;

  // `scratch` holds kRecordBytes.
  TlsRecordSplitter(const iovec* parts, int count, char* scratch)
      : part_(parts), end_(parts + count), scratch_(scratch) {
    skip_empty();
  }

  struct Record {
    const char* data = nullptr;
    std::size_t size = 0;  // 0: nothing is left
  };
  // Returns the next record without removing it. The record has at least `least` bytes if that many are left:
  // OpenSSL requires that a record it could not send completely is offered again with at least as many bytes.
  Record peek(std::size_t least);
  void consume(std::size_t bytes);

 private:
  std::size_t coalesce_parts(std::size_t least);
  void skip_empty();

  const iovec* part_;
  const iovec* end_;
  std::size_t offset_ = 0;  // into *part_
  char* scratch_;
};

}  // namespace meridian

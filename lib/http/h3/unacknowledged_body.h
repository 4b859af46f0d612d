#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "lib/base/bytes.h"

namespace meridian::http::h3 {

// Keeps the pieces of a body alive that nghttp3 and ngtcp2 have borrowed, and may have to send again.
class UnacknowledgedBody {
 public:
  void append(SharedBytes piece) { pieces_.push_back(std::move(piece)); }
  void acknowledge(std::uint64_t bytes) {
    acknowledged_bytes_ += bytes;
    for (; first_ < pieces_.size() && pieces_[first_].size <= acknowledged_bytes_; ++first_)
      acknowledged_bytes_ -= std::exchange(pieces_[first_], {}).size;
    if (2 * first_ < pieces_.size()) return;
    pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(std::exchange(first_, 0)));
  }

 private:
  std::vector<SharedBytes> pieces_;
  std::size_t first_ = 0;
  std::uint64_t acknowledged_bytes_ = 0;  // of the piece at `first_`
};

}  // namespace meridian::http::h3

#pragma once

#include <cstdint>
#include <unordered_map>

#include "origin/upstream/slots.h"

namespace meridian::upstream {

// Chooses the lane of one fetch. A connection of HTTP/2 has as many requests in the main lane as a browser
// has connections of HTTP/1.1; its other requests use the side lane. On one loop.
class ClientFetchQuota {
 public:
  // Requests in the main lane, by Request::client_connection. Must outlive its shares.
  using Counts = std::unordered_map<std::uint64_t, unsigned>;
  static constexpr unsigned kMaxInMainLane = 6;

  ClientFetchQuota(Counts& counts, std::uint64_t connection) : counts_(counts) {
    if (connection == 0) return;
    unsigned& count = counts_[connection];
    if (count == kMaxInMainLane) {
      lane_ = QueueClass::kSide;
      return;
    }
    ++count;
    counted_ = connection;
  }
  ~ClientFetchQuota() {
    if (counted_ != 0 && --counts_[counted_] == 0) counts_.erase(counted_);
  }
  ClientFetchQuota(const ClientFetchQuota&) = delete;
  ClientFetchQuota& operator=(const ClientFetchQuota&) = delete;

  QueueClass lane() const { return lane_; }

 private:
  Counts& counts_;
  std::uint64_t counted_ = 0;  // the connection; 0: this share is not counted
  QueueClass lane_ = QueueClass::kMain;
};

}  // namespace meridian::upstream

#include "control-plane/dns/published_zone.h"

#include <utility>

namespace meridian::name_server {

void PublishedZone::publish(ZoneSnapshot served) {
  {
    const MutexLock lock(mutex_);
    std::swap(served_, served);
    version_.fetch_add(1, std::memory_order_release);
  }
  before_ = std::move(served);
}

void PublishedZone::Reader::refresh_snapshot() {
  ZoneSnapshot newest;
  {
    const MutexLock lock(from_.mutex_);
    newest = from_.served_;
    version_ = from_.version_.load(std::memory_order_relaxed);
  }
  served_ = std::move(newest);
}

}  // namespace meridian::name_server

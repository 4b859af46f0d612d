#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "control-plane/dns/zone.h"
#include "lib/base/mutex.h"
#include "lib/dns/server_cookies.h"

namespace meridian::name_server {

// The data that all threads answer from.
struct ZoneSnapshot {
  std::shared_ptr<const Zone> zone;  // nullptr: there is none yet
  std::shared_ptr<const dns::ServerCookies> cookies;
};

// Gives threads the newest Served. To see that there is no newer one costs them one read.
class PublishedZone {
 public:
  // On one thread.
  void publish(ZoneSnapshot served) EXCLUDES(mutex_);

  // For one thread. The result of current() stays valid until the next call.
  class Reader {
   public:
    explicit Reader(const PublishedZone& from) : from_(from) {}
    const ZoneSnapshot& current() {
      if (from_.version_.load(std::memory_order_acquire) != version_) refresh_snapshot();
      return served_;
    }

   private:
    void refresh_snapshot();
    const PublishedZone& from_;
    std::uint64_t version_ = 0;
    ZoneSnapshot served_;
  };

 private:
  std::atomic<std::uint64_t> version_{0};
  // Guards what is served. Held while pointers are copied.
  mutable Mutex mutex_;
  ZoneSnapshot served_ GUARDED_BY(mutex_);
  ZoneSnapshot before_;  // kept, so that no thread that answers has to free it
};

}  // namespace meridian::name_server

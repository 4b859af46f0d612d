#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "control-plane/dns/zone.h"
#include "lib/base/mutex.h"
#include "lib/dns/server_cookies.h"

namespace meridian::name_server {

// The data that all threads answer from.
struct Served {
  std::shared_ptr<const Zone> zone;  // nullptr: there is none yet
  std::shared_ptr<const dns::ServerCookies> cookies;
};

// Gives threads the newest Served. To see that there is no newer one costs them one read.
class PublishedZone {
 public:
  // On one thread.
  void publish(Served served) EXCLUDES(mutex_);

  // For one thread. The result of current() stays valid until the next call.
  class Reader {
   public:
    explicit Reader(const PublishedZone& from) : from_(from) {}
    const Served& current() {
      if (from_.version_.load(std::memory_order_acquire) != version_) renew();
      return served_;
    }

   private:
    void renew();
    const PublishedZone& from_;
    std::uint64_t version_ = 0;
    Served served_;
  };

 private:
  std::atomic<std::uint64_t> version_{0};
  // Guards what is served. Held while pointers are copied.
  mutable Mutex mutex_;
  Served served_ GUARDED_BY(mutex_);
  Served before_;  // kept, so that no thread that answers has to free it
};

}  // namespace meridian::name_server

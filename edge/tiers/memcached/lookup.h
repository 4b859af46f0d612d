#pragma once

#include <functional>
#include <string>

#include "edge/tiers/object.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"

namespace meridian::memcached {

class MemcachedConnection;
struct PendingRequest;

// One get with a waiting caller. Calls back once, on its loop, within the budget counted from the request. A
// later answer of the server is dropped. Owned by the caller; destroying it cancels.
class GetOperation final : public Operation {
 public:
  using Done = std::function<void(Ref<const Object>)>;
  GetOperation(EventLoop& loop, MemcachedConnection& connection, std::string_view key, Done done);
  ~GetOperation() override;

  const std::string& key() const { return key_; }
  // --- for the line ---
  void begin(PendingRequest& request, std::int64_t budget_ms);
  // Ends the lookup with a result; the request no longer refers to it. May destroy the lookup.
  void complete(Ref<const Object> object);
  // Call this when the line is destroyed; there will be no answer.
  void detach_from_request() {
    request_ = nullptr;
    budget_.cancel();
  }

 private:
  void on_timeout();

  MemcachedConnection& connection_;
  const std::string key_;
  Done done_;
  PendingRequest* request_ = nullptr;  // while it waits
  Timer budget_;
};

}  // namespace meridian::memcached

#include "edge/tiers/memcached/get_operation.h"

#include <utility>

#include "edge/tiers/memcached/memcached_connection.h"

namespace meridian::memcached {

GetOperation::GetOperation(EventLoop& loop, MemcachedConnection& connection, std::string_view key, Done done)
    : connection_(connection), key_(key), done_(std::move(done)), budget_(loop, [this] { on_timeout(); }) {}

GetOperation::~GetOperation() {
  if (request_ != nullptr) connection_.abandon_get(*request_, GetResult::kCancelled);
}

void GetOperation::attach_to_request(PendingRequest& request, std::int64_t budget_ms) {
  request_ = &request;
  budget_.arm(budget_ms);
}

void GetOperation::on_timeout() {
  connection_.abandon_get(*request_, GetResult::kLate);
  complete({});
}

void GetOperation::complete(Ref<const Object> object) {
  request_ = nullptr;
  budget_.cancel();
  const Done done = std::move(done_);
  done(std::move(object));
}

}  // namespace meridian::memcached

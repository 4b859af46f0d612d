#include "lib/net/socket/derived_address.h"

#include "lib/net/socket/local_address.h"

namespace meridian {

SocketAddress DerivedAddress::current() const {
  const MutexLock lock(mutex_);
  return current_;
}

void DerivedAddress::update(const SocketAddress& preferred) {
  const SocketAddress replacement = find_replacement(preferred);
  const MutexLock lock(mutex_);
  if (replacement.is_valid()) current_ = replacement;
}

// Returns an invalid address if the current one stays.
SocketAddress DerivedAddress::find_replacement(const SocketAddress& preferred) const {
  const SocketAddress declared = current();
  // An interface may lack its address only for a moment, while another interface has a route.
  if (is_own_address(first_)) return declared == first_ ? SocketAddress() : first_;
  if (is_own_address(declared)) return {};
  // The kernel chooses a link-local source while an interface waits for its next address.
  for (const SocketAddress& each : {preferred, local_address_towards(declared.ip())}) {
    if (each.family() == first_.family() && !is_link_local(each) && is_own_address(each)) return each;
  }
  return {};
}

}  // namespace meridian

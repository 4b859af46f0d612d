#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

struct memcached_st;

namespace meridian::memcached {

// The configured address and weight of a memcached server.
struct ServerAddress {
  std::string host;
  std::uint16_t port = 11211;
  unsigned weight = 1;
  std::string name() const;  // "host:port", in brackets when the host is an IPv6 address
};

// Maps keys to memcached servers with libmemcached's weighted ketama hashing, so all edges and other clients
// of that library agree if they have the same server list. Immutable and thread-safe.
//
// The library is used only for this. Its network calls block, for the whole timeout if a server is stalled,
// and it never skips such a server. Its parser (1.1.4) also trusts the lengths that a server sends: "VALUE k
// 0 18446744073709551614" crashes the process, and so does a long key. The edge has its own parser (reply.h),
// for which a faulty server only causes a miss.
class KetamaRing {
 public:
  [[nodiscard]] static Result<std::unique_ptr<KetamaRing>> create(std::span<const ServerAddress> servers);
  ~KetamaRing();
  KetamaRing(const KetamaRing&) = delete;
  KetamaRing& operator=(const KetamaRing&) = delete;

  // Returns the index of the server that holds the key.
  std::size_t server_index_for_key(std::string_view wire_key) const;

 private:
  explicit KetamaRing(memcached_st* handle) : handle_(handle) {}
  memcached_st* handle_;
};

}  // namespace meridian::memcached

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

// A server as the configuration names it.
struct ServerAddress {
  std::string host;
  std::uint16_t port = 11211;
  unsigned weight = 1;
  std::string name() const;  // "host:port", in brackets when the host is an IPv6 address
};

// Determines which server has a key, with libmemcached's weighted ketama. So all edges, and all other clients
// of that library, agree if they have the same list. Immutable: any thread.
//
// The library is used only for this. The library's calls to servers block, for the whole timeout if a server
// is frozen, and it never skips such a server. The library's parser (1.1.4) also trusts the lengths that a
// server sends: "VALUE k 0 18446744073709551614" crashes the process, and so does a long key. The edge has
// its own parser (reply.h), for which a faulty server only causes a miss.
class KetamaRing {
 public:
  [[nodiscard]] static Result<std::unique_ptr<KetamaRing>> create(std::span<const ServerAddress> servers);
  ~KetamaRing();
  KetamaRing(const KetamaRing&) = delete;
  KetamaRing& operator=(const KetamaRing&) = delete;

  // An index into the servers.
  std::size_t server_of(std::string_view wire_key) const;

 private:
  explicit KetamaRing(memcached_st* handle) : handle_(handle) {}
  memcached_st* handle_;
};

}  // namespace meridian::memcached

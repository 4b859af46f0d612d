#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "control-plane/dns/client_router.h"
#include "lib/base/hash.h"
#include "lib/dns/answer.h"

namespace meridian::name_server {

// The addresses of sites that all clients get from the same regions.
struct SteeredAddresses {
  std::shared_ptr<const ClientRouter> clients;
  // The answer for a private address that asks for itself.
  std::uint16_t otherwise = 0;
  // By the answers of the router. Empty: no client gets an address of this family, because resolvers cache a
  // negative answer for all of their clients.
  std::vector<dns::Answer> v4;
  std::vector<dns::Answer> v6;
};

// All answers of the zone that the node serves, made when the map changes. Immutable.
class Zone {
 public:
  // The TTL of the zone's servers and their addresses, and of the answer to "any type".
  static constexpr std::uint32_t kServerTtl_s = 3600;

  struct Server {
    dns::Name name;
    std::vector<dns::Record> addresses;  // if the name is within the zone
  };
  struct Site {
    dns::Name name;
    std::size_t addresses = 0;  // an index of Contents::steered
  };
  struct Contents {
    dns::Name name;
    dns::Name contact;
    std::uint32_t serial = 0;
    std::uint32_t ttl_s = 30;  // of the zone's own records, and of negative answers
    std::vector<Server> servers;
    std::vector<dns::Record> records;  // names and types do not clash; a CNAME is alone
    std::vector<SteeredAddresses> steered;
    std::vector<Site> sites;
  };
  // The records of one name; none for a name that others are below.
  struct Entry {
    std::vector<std::pair<std::uint16_t, dns::Answer>> answers;  // by type
    std::optional<dns::Answer> alias;                            // answers every type
    const SteeredAddresses* steered = nullptr;
  };

  explicit Zone(Contents contents);
  Zone(const Zone&) = delete;
  Zone& operator=(const Zone&) = delete;

  std::string_view name() const { return contents_.name.wire(); }
  std::uint32_t serial() const { return contents_.serial; }
  std::size_t names() const { return entries_.size(); }
  const std::vector<SteeredAddresses>& steered() const { return contents_.steered; }

  // `name` as a Query has it; nullptr: unknown.
  const Entry* find(std::string_view name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second;
  }
  // Says that a name or a type does not exist. Made for the zone's own name; see dns::Reply::moved.
  const dns::Answer& negative() const { return negative_; }
  // The answer of every existing name to "any type" (RFC 8482).
  const dns::Answer& any_type() const { return any_type_; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return hash_bytes(name); }
  };
  Entry& entry(const dns::Name& name);
  void add_own_records();
  void add_records();

  Contents contents_;
  std::unordered_map<std::string, Entry, Hash, std::equal_to<>> entries_;
  dns::Answer negative_;
  dns::Answer any_type_;
};

}  // namespace meridian::name_server

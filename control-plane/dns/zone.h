#pragma once

#include <cstdint>
#include <functional>
#include <map>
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

// The A or the AAAA answers of some sites.
struct AddressFamilyAnswers {
  std::shared_ptr<const ClientRouter> clients;
  // The answer for a private address that asks for itself.
  std::uint16_t fallback_answer = 0;
  // By the answers of the router. Empty: no client gets an address of this family, because resolvers cache a
  // negative answer for all of their clients.
  std::vector<dns::Answer> answers;
};

// The addresses of sites that all clients get from the same regions. The two families share their router,
// unless a region has lost one of them.
struct SteeredAddresses {
  AddressFamilyAnswers v4;
  AddressFamilyAnswers v6;
};

// All answers of the zones that the node serves, made when the map changes. Immutable.
class Zone {
 public:
  // The TTL of the zone's servers and their addresses, and of the answer to "any type".
  static constexpr std::uint32_t kServerTtl_s = 3600;

  struct Server {
    dns::Name name;
    std::vector<dns::Record> addresses;  // if the name is within a zone
  };
  struct Site {
    dns::Name name;
    std::size_t addresses = 0;  // an index of Contents::steered
  };
  struct Contents {
    dns::Name name;
    std::vector<dns::Name> further_zones;  // with the same contact, serial and servers; zones may be nested
    dns::Name contact;
    std::uint32_t serial = 0;
    std::uint32_t ttl_s = 30;  // of the zone's own records, and of negative answers
    std::vector<Server> servers;
    // Of all zones. Names and types do not clash, a CNAME is alone, and NS records are delegations.
    std::vector<dns::Record> records;
    std::vector<SteeredAddresses> steered;
    std::vector<Site> sites;
  };
  // An answer for a name and all names below it; see dns::Reply::moved.
  struct SubtreeAnswer {
    dns::Answer answer;
    std::size_t name_bytes = 0;
  };
  // The records of one name; none for an empty non-terminal.
  struct Entry {
    std::vector<std::pair<std::uint16_t, dns::Answer>> answers;  // by type
    std::optional<dns::Answer> alias;                            // answers every type
    const SteeredAddresses* steered = nullptr;
    const SubtreeAnswer* negative = nullptr;  // the SOA record of the name's zone
    const SubtreeAnswer* referral = nullptr;  // set at and below a delegation
    const Entry* wildcard = nullptr;          // the child "*"
  };
  // The longest existing name that a name ends with: the name itself, or its closest encloser (RFC 4592).
  struct Match {
    const Entry* entry = nullptr;  // nullptr: the name is outside of all zones
    std::size_t name_bytes = 0;
  };

  explicit Zone(Contents contents);
  Zone(const Zone&) = delete;
  Zone& operator=(const Zone&) = delete;

  std::string_view name() const { return contents_.name.wire(); }
  std::uint32_t serial() const { return contents_.serial; }
  std::size_t name_count() const { return entries_.size(); }
  const std::vector<SteeredAddresses>& steered_addresses() const { return contents_.steered; }

  // `name` as a Query has it; nullptr: unknown.
  const Entry* find(std::string_view name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second;
  }
  Match find_closest_encloser(std::string_view name) const {
    for (;; name = dns::parent_of(name)) {
      // The length check saves hashing for queries with many labels.
      const Entry* const entry = name.size() <= longest_name_bytes_ ? find(name) : nullptr;
      if (entry != nullptr || name.size() == 1) return {entry, name.size()};
    }
  }
  // The answer of every existing name to "any type" (RFC 8482).
  const dns::Answer& any_query_answer() const { return any_query_answer_; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return hash_bytes(name); }
  };
  // Records by the wire format of a name.
  using RecordsByName = std::map<std::string_view, std::vector<const dns::Record*>>;
  using SubtreeAnswers = std::map<std::string, SubtreeAnswer, std::less<>>;
  dns::Record make_soa_record(const dns::Name& zone) const;
  Entry& find_or_create_entry(std::string_view name);
  void add_referrals(const RecordsByName& addresses);
  void add_apex(const dns::Name& zone);
  void add_records(const RecordsByName& addresses);

  Contents contents_;
  std::unordered_map<std::string, Entry, Hash, std::equal_to<>> entries_;
  std::size_t longest_name_bytes_ = 0;
  SubtreeAnswers negatives_;  // by zone
  SubtreeAnswers referrals_;  // by delegated name
  dns::Answer any_query_answer_;
};

}  // namespace meridian::name_server

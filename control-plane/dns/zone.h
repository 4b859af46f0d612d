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

#include "control-plane/dns/answer_times.h"
#include "control-plane/dns/client_router.h"
#include "lib/base/hash.h"
#include "lib/dns/answer.h"

namespace meridian::name_server {

// The precomputed answers of one address family (A or AAAA) for a group of sites.
struct AddressFamilyAnswers {
  std::shared_ptr<const ClientRouter> clients;
  // Index into `answers` for queries that cannot be located: the resolver has a private address and sent no
  // usable EDNS Client Subnet.
  std::uint16_t fallback_answer = 0;
  // The DNS answers, indexed by the result of a lookup in `clients`. If empty, every client gets a negative
  // answer for this address family. Negative answers never go to only some clients, because a resolver caches
  // them for all its clients.
  std::vector<dns::EncodedRecordSections> answers;
  std::size_t first_region = 0;  // the region of answers[kFirstRegion], as an index into Contents::regions
};

// The A and AAAA answers for sites that are routed identically. Normally `v4` and `v6` share one ClientRouter
// (client-to-region mapping). They differ if a region has lost all addresses of one family, because only that
// family must then avoid the region.
struct GeoDnsAnswers {
  AddressFamilyAnswers v4;
  AddressFamilyAnswers v6;
};

// The precomputed answers for all zones that this name server serves, rebuilt when the steering map changes.
// Immutable, except for answer_times().
class Zone {
 public:
  // TTL of the NS records, of the name servers' addresses, and of the answer to ANY queries.
  static constexpr std::uint32_t kServerTtl_s = 3600;

  struct Server {
    dns::DomainName name;
    std::vector<dns::ResourceRecord>
        addresses;  // address records, present only if the name is inside a served zone
  };
  struct Site {
    dns::DomainName name;
    std::size_t addresses = 0;  // index into Contents::steered
  };
  struct Contents {
    dns::DomainName name;
    // Additional zones with the same contact, serial and servers; they may be nested.
    std::vector<dns::DomainName> further_zones;
    dns::DomainName contact;
    std::uint32_t serial = 0;
    std::uint32_t ttl_s = 30;  // TTL of the SOA record and of negative answers
    std::vector<Server> servers;
    // Static records of all zones, already validated: names and types do not conflict, a CNAME is the only
    // record of its name, and NS records are delegations.
    std::vector<dns::ResourceRecord> records;
    std::vector<GeoDnsAnswers> steered;
    std::vector<Site> sites;
    bool fails_open = false;           // true if some sites have no healthy address
    std::vector<std::string> regions;  // in the order of the steering map
  };
  // A precomputed answer that is reused for a name and all names below it. `name_bytes` is that name's
  // length, needed to adjust compression pointers (dns::DnsReply::pointer_shift).
  struct SubtreeAnswer {
    dns::EncodedRecordSections answer;
    std::size_t name_bytes = 0;
  };
  // The records of one DNS name; an empty non-terminal has none.
  struct Entry {
    std::vector<std::pair<std::uint16_t, dns::EncodedRecordSections>>
        answers;                                      // precomputed answer per record type
    std::optional<dns::EncodedRecordSections> alias;  // CNAME answer, returned for every query type
    const GeoDnsAnswers* steered = nullptr;
    // Negative answer, which holds the SOA record of the name's zone.
    const SubtreeAnswer* negative = nullptr;
    // Referral answer if the name is at or below a delegation; otherwise nullptr.
    const SubtreeAnswer* referral = nullptr;
    const Entry* wildcard = nullptr;  // the entry of this name's wildcard child ("*"), if any
  };
  // The longest existing suffix of a query name: the name itself, or its closest encloser (RFC 4592).
  struct ClosestMatch {
    const Entry* entry = nullptr;  // nullptr if the name is outside all served zones
    std::size_t name_bytes = 0;
  };

  explicit Zone(Contents contents);
  Zone(const Zone&) = delete;
  Zone& operator=(const Zone&) = delete;

  std::string_view name() const { return contents_.name.wire_format(); }
  std::uint32_t serial() const { return contents_.serial; }
  bool fails_open() const { return contents_.fails_open; }
  std::size_t name_count() const { return entries_.size(); }
  const std::vector<Site>& sites() const { return contents_.sites; }
  const std::vector<GeoDnsAnswers>& steered_addresses() const { return contents_.steered; }
  AnswerTimes& answer_times() const { return answer_times_; }

  // Looks up a name in the wire format that Query provides. Returns nullptr if the name does not exist.
  const Entry* find_exact_name(std::string_view name) const {
    const auto found = entries_.find(name);
    return found == entries_.end() ? nullptr : &found->second;
  }
  ClosestMatch find_closest_encloser(std::string_view name) const {
    for (;; name = dns::parent_domain(name)) {
      // Skip the hash lookup for names that are longer than any name in the zone.
      const Entry* const entry = name.size() <= longest_name_bytes_ ? find_exact_name(name) : nullptr;
      if (entry != nullptr || name.size() == 1) return {entry, name.size()};
    }
  }
  // Returns the minimal answer to ANY queries, used for every existing name (RFC 8482).
  const dns::EncodedRecordSections& any_query_answer() const { return any_query_answer_; }

 private:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return hash_bytes(name); }
  };
  // Records, keyed by owner name in wire format.
  using RecordsByName = std::map<std::string_view, std::vector<const dns::ResourceRecord*>>;
  using SubtreeAnswers = std::map<std::string, SubtreeAnswer, std::less<>>;
  dns::ResourceRecord make_soa_record(const dns::DomainName& zone) const;
  Entry& find_or_create_entry(std::string_view name);
  void add_referrals(const RecordsByName& addresses);
  void add_apex_records(const dns::DomainName& zone);
  void add_static_records(const RecordsByName& addresses);

  Contents contents_;
  mutable AnswerTimes answer_times_{contents_.regions};
  std::unordered_map<std::string, Entry, Hash, std::equal_to<>> entries_;
  std::size_t longest_name_bytes_ = 0;
  SubtreeAnswers negatives_;  // negative answers, keyed by zone name
  SubtreeAnswers referrals_;  // referral answers, keyed by delegated name
  dns::EncodedRecordSections any_query_answer_;
};

}  // namespace meridian::name_server

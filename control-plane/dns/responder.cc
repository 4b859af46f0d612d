#include "control-plane/dns/responder.h"

#include <algorithm>
#include <array>

namespace meridian::name_server {
namespace {

using dns::DnsQuery;
using dns::DnsReply;
using dns::EncodedRecordSections;
using dns::Rcode;
using dns::Type;
using stats::DnsResult;

constexpr std::size_t kWildcardLabelBytes = 2;

// Returns the name's static answer for this record type, or its CNAME. Returns nullptr if it has neither.
const EncodedRecordSections* static_answer(const Zone::Entry& entry, std::uint16_t type) {
  if (entry.alias) return &*entry.alias;
  for (const auto& [own_type, answer] : entry.answers) {
    if (own_type == type) return &answer;
  }
  return nullptr;
}

// Returns true if the query is for an `_acme-challenge` name at which the zone has no TXT or CNAME record.
bool asks_for_challenge(const DnsQuery& query, Zone::ClosestMatch match) {
  return query.name().starts_with("\17_acme-challenge") &&
         (match.name_bytes != query.name_bytes ||
          static_answer(*match.entry, static_cast<std::uint16_t>(Type::kTxt)) == nullptr);
}

bool is_transfer(std::uint16_t type) {
  return type == static_cast<std::uint16_t>(Type::kAxfr) || type == static_cast<std::uint16_t>(Type::kIxfr);
}

}  // namespace

std::size_t DnsResponder::answer_query(std::string_view message, const dns::IpBytes& client, char* to) {
  DnsQuery query;
  const std::optional<Rcode> code = dns::parse_query(message, query);
  if (!code) {
    count_query_result(DnsResult::kIgnored);
    return 0;
  }
  if (query.subnet.has_prefix()) counters_.add(stats::kDnsSubnets);
  DnsReply reply{.rcode = *code};
  if (*code == Rcode::kNoError)
    reply = build_reply(query, client);
  else
    count_query_result(*code == Rcode::kFormErr ? DnsResult::kMalformed : DnsResult::kRefused);
  if (*code == Rcode::kNoError && served_->removed_names != nullptr)
    RemovedNames::count_query(*served_->removed_names, query.name());
  std::array<char, dns::kServerCookieBytes> cookie;
  bool is_known = is_tcp_;
  if (!query.cookie_option.empty()) {
    const dns::ServerCookies& cookies = *served_->cookies;
    is_known = is_known || cookies.is_valid(query.cookie_option, client, now_s_);
    cookies.write_cookie(query.cookie_option.substr(0, dns::kClientCookieBytes), client, now_s_,
                         cookie.data());
    reply.server_cookie = {cookie.data(), cookie.size()};
  }
  if (!is_known && !limit_.try_admit_response(client, now_s_)) {
    counters_.add(stats::kDnsTruncated, stats::DnsTruncation::kRate);
    reply.is_truncated = true;
  }
  if (is_tcp_) return dns::serialize_reply(query, reply, dns::kMaxMessageBytes, to);
  const std::size_t capacity = std::min<std::size_t>(query.udp_bytes, dns::kMaxUdpBytes);
  const std::size_t size = dns::serialize_reply(query, reply, capacity, to);
  if (!reply.is_truncated && dns::is_truncated(to))
    counters_.add(stats::kDnsTruncated, stats::DnsTruncation::kSize);
  return size;
}

DnsReply DnsResponder::build_reply(const DnsQuery& query, const dns::IpBytes& client) {
  const Zone* const zone = served_->zone.get();
  if (zone == nullptr) return server_failure_reply();
  const Zone::ClosestMatch match = zone->find_closest_encloser(query.name());
  if (query.record_class != dns::kClassInternet || is_transfer(query.type) || match.entry == nullptr) {
    count_query_result(DnsResult::kRefused);
    return {.rcode = Rcode::kRefused};
  }
  // Answer a DS query for a delegated name from the parent zone, not with a referral: DS records belong to
  // the parent (RFC 4035 section 3.1.4.1).
  if (query.type == static_cast<std::uint16_t>(Type::kDs) && match.name_bytes == query.name_bytes &&
      !match.entry->alias) {
    const Zone::Entry* const parent = zone->find_exact_name(dns::parent_domain(query.name()));
    if (parent != nullptr && parent->referral == nullptr)
      return negative_reply(*parent, query, Rcode::kNoError);
  }
  if (const Zone::SubtreeAnswer* const referral = match.entry->referral) {
    count_query_result(DnsResult::kAnswered);
    return {.answer = &referral->answer, .pointer_shift = query.name_bytes - referral->name_bytes};
  }
  if (served_->challenges != nullptr && asks_for_challenge(query, match)) {
    if (query.type != static_cast<std::uint16_t>(Type::kTxt))
      return negative_reply(*match.entry, query, Rcode::kNoError);
    count_query_result(DnsResult::kAnswered);
    return {.is_authoritative = true, .answer = served_->challenges.get()};
  }
  return reply_from_zone(*zone, match, query, client);
}

DnsReply DnsResponder::reply_from_zone(const Zone& zone, Zone::ClosestMatch match, const DnsQuery& query,
                                       const dns::IpBytes& client) {
  if (match.name_bytes != query.name_bytes) {
    if (match.entry->wildcard == nullptr) return negative_reply(*match.entry, query, Rcode::kNxDomain);
    match = {match.entry->wildcard, match.name_bytes + kWildcardLabelBytes};
  }
  const Zone::Entry& entry = *match.entry;
  // The newer configuration of the other servers may have addresses that work.
  if (served_->is_outdated && zone.fails_open() && entry.steered != nullptr) return server_failure_reply();
  DnsReply reply{.is_authoritative = true};
  // These answers contain no name other than the query name, so their compression pointers need no
  // adjustment.
  if (query.type == static_cast<std::uint16_t>(Type::kAny) && !entry.alias)
    reply.answer = &zone.any_query_answer();
  else if (entry.steered != nullptr)
    reply.answer = select_steered_answer(*entry.steered, query, client, reply.scope);
  if (reply.answer == nullptr) {
    reply.answer = static_answer(entry, query.type);
    reply.pointer_shift = query.name_bytes - match.name_bytes;
  }
  if (reply.answer == nullptr) return negative_reply(entry, query, Rcode::kNoError);
  count_query_result(DnsResult::kAnswered);
  return reply;
}

// Resolvers ask another server after SERVFAIL, whereas they cache NXDOMAIN.
DnsReply DnsResponder::server_failure_reply() {
  count_query_result(DnsResult::kUnready);
  return {.rcode = Rcode::kServFail};
}

DnsReply DnsResponder::negative_reply(const Zone::Entry& closest, const DnsQuery& query, Rcode code) {
  if (code == Rcode::kNxDomain && served_->is_outdated) return server_failure_reply();
  count_query_result(code == Rcode::kNxDomain ? DnsResult::kNoName : DnsResult::kNoData);
  return {.rcode = code,
          .is_authoritative = true,
          .answer = &closest.negative->answer,
          .pointer_shift = query.name_bytes - closest.negative->name_bytes};
}

const EncodedRecordSections* DnsResponder::select_steered_answer(const GeoDnsAnswers& addresses,
                                                                 const DnsQuery& query,
                                                                 const dns::IpBytes& client,
                                                                 std::uint8_t& scope) const {
  const bool is_v4 = query.type == static_cast<std::uint16_t>(Type::kA);
  if (!is_v4 && query.type != static_cast<std::uint16_t>(Type::kAaaa)) return nullptr;
  const AddressFamilyAnswers& family = is_v4 ? addresses.v4 : addresses.v6;
  if (family.answers.empty()) return nullptr;
  std::uint16_t answer = kUseResolverLocation;
  if (query.subnet.has_prefix()) {
    const ClientPrefixTable::LookupResult found =
        family.clients->find_answer_index(query.subnet.address, client);
    scope = found.scope;
    answer = found.answer;
  }
  if (answer == kUseResolverLocation) answer = family.clients->find_answer_index(client).answer;
  if (answer == kUseResolverLocation) answer = family.fallback_answer;
  // Resolvers ask on behalf of clients. Tools and the outside checks, which desire recursion, do not.
  if (!query.desires_recursion())
    served_->zone->answer_times().record_answer(family.first_region + answer - kFirstRegion, now_s_);
  return &family.answers[answer];
}

}  // namespace meridian::name_server

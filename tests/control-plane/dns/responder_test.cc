#include "control-plane/dns/responder.h"

#include <gtest/gtest.h>

#include "tests/control-plane/dns/clients.h"
#include "tests/lib/dns/messages.h"

namespace meridian::name_server {
namespace {

using dns::DomainName;
using dns::Rcode;
using dns::ResourceRecord;
using dns::Type;
using dns::testing::Asked;
using dns::testing::Found;
using dns::testing::message_of;
using dns::testing::option;
using dns::testing::records_of;

constexpr std::string_view kSecret = "e5e973e5a6b2a43f48e7dc849e37bfcf";
constexpr std::uint32_t kNow_s = 1559731985;

DomainName name(std::string_view text) { return *DomainName::parse(text); }
ResourceRecord record(std::string_view owner, Type type, std::string_view text) {
  return {name(owner), type, 60, *dns::parse_record_data(type, text)};
}
std::uint64_t network(std::string_view text) { return client_subnet_number(ip(text)); }

// cdn.test with the site `shop`, whose region west serves 192.0.2.0/24, and east all others.
Zone::Contents contents() {
  Zone::Contents zone;
  zone.name = name("cdn.test");
  zone.contact = name("hostmaster.cdn.test");
  zone.serial = 7;
  zone.servers = {{name("ns1.cdn.test"), {record("ns1.cdn.test", Type::kA, "198.51.100.1")}},
                  {name("ns.other.test"), {}}};
  zone.records = {record("cdn.test", Type::kTxt, "hello"),
                  record("a.b.cdn.test", Type::kCname, "www.other.test")};
  for (int i = 0; i < 100; ++i)
    zone.records.push_back(record("long.cdn.test", Type::kTxt, std::string(20, 'x')));
  const AnswerRange v4[] = {{0, 1},
                            {network("10.0.0.0"), kUseResolverLocation},
                            {network("11.0.0.0"), 1},
                            {network("192.0.2.0"), 2},
                            {network("192.0.3.0"), 1}};
  const AnswerRange v6[] = {{0, 1}};
  GeoDnsAnswers steered{
      {std::make_shared<ClientRouter>(ClientPrefixTable(v4, v6)), 1, {dns::EncodedRecordSections()}}, {}};
  for (const char* address : {"203.0.113.1", "203.0.113.2"})
    steered.v4.answers.push_back(
        dns::AnswerBuilder(zone.name).add_answer(record("cdn.test", Type::kA, address)).finish());
  zone.steered.push_back(std::move(steered));
  zone.sites = {{name("shop.cdn.test"), 0}};
  zone.regions = {"east", "west"};
  return zone;
}

class ResponderTest : public testing::Test {
 protected:
  ResponderTest() {
    zone_.publish({std::make_shared<Zone>(contents()),
                   std::make_shared<dns::ServerCookies>(*dns::ServerCookies::parse_secrets(kSecret))});
  }
  std::string ask(const std::string& message, std::string_view client = "198.51.100.100",
                  bool by_tcp = false) {
    DnsResponder& responder = by_tcp ? tcp_ : udp_;
    responder.begin_batch(kNow_s);
    std::string to(dns::kMaxMessageBytes, 'x');
    to.resize(responder.answer_query(message, ip(client), to.data()));
    return to;
  }
  // The last byte of the address, and the scope (-1: none was told).
  std::pair<int, int> region_of(std::string_view client, std::string_view subnet = {}) {
    const std::string reply =
        ask(message_of(
                {.name = "shop.cdn.test", .edns = true, .options = subnet.empty() ? "" : option(8, subnet)}),
            client);
    const std::vector<Found> found = records_of(reply);
    if (found.size() != 2) return {-1, -1};
    return {found[0].data.back(), found[1].data.empty() ? -1 : found[1].data[7]};
  }

  stats::ThreadCounters sheet_;
  PublishedZone zone_;
  ResponseRateLimiter limit_{1000};
  DnsResponder udp_{zone_, limit_, sheet_, DnsResponder::Transport::kUdp};
  DnsResponder tcp_{zone_, limit_, sheet_, DnsResponder::Transport::kTcp};
};

Rcode code_of(const std::string& reply) { return static_cast<Rcode>(reply.at(3) & 15); }
bool is_cut(const std::string& reply) { return dns::is_truncated(reply.data()); }

TEST_F(ResponderTest, TheClientsNetworkDecides) {
  using std::string_view_literals::operator""sv;
  EXPECT_EQ(region_of("198.51.100.100"), std::pair(1, -1));
  EXPECT_EQ(region_of("192.0.2.9"), std::pair(2, -1)) << "the resolver's own address";
  EXPECT_EQ(region_of("198.51.100.100", "\0\x01\x18\0\xC0\0\x02"sv), std::pair(2, 24));
  EXPECT_EQ(region_of("192.0.2.9", "\0\x01\x18\0\x01\x01\x01"sv), std::pair(1, 5)) << "the widest: 0.0.0.0/5";
  EXPECT_EQ(region_of("192.0.2.9", "\0\x01\x18\0\x0A\x01\x01"sv), std::pair(2, 8)) << "a private one";
  EXPECT_EQ(region_of("192.0.2.9", "\0\x01\0\0"sv), std::pair(2, 0)) << "a client that is not to be known";
  EXPECT_EQ(region_of("10.0.0.1"), std::pair(1, -1)) << "nobody knows where";
}

TEST_F(ResponderTest, RecordsTheRegionsThatResolversGet) {
  using Regions = std::vector<std::string>;
  PublishedZone::Reader reader(zone_);
  const AnswerTimes& times = reader.current().zone->answer_times();
  std::string query = message_of({.name = "shop.cdn.test"});
  query[2] = 1;  // recursion desired
  ask(query, "198.51.100.100");
  query[2] = 0;
  ask(query, "192.0.2.9");
  EXPECT_EQ(times.recent_regions(kNow_s), Regions{"west"});
  ask(query, "198.51.100.100", true);
  EXPECT_EQ(times.recent_regions(kNow_s + 2), (Regions{"east", "west"}));
  EXPECT_EQ(times.recent_regions(kNow_s + 3), Regions());
}

TEST_F(ResponderTest, NegativeAnswersAreTheSameForAll) {
  using std::string_view_literals::operator""sv;
  const std::string subnet = option(8, "\0\x01\x18\0\xC0\0\x02"sv);
  const std::tuple<const char*, Type, Rcode> all[] = {{"shop.cdn.test", Type::kTxt, Rcode::kNoError},
                                                      {"shop.cdn.test", Type::kAaaa, Rcode::kNoError},
                                                      {"b.cdn.test", Type::kA, Rcode::kNoError},
                                                      {"x.cdn.test", Type::kA, Rcode::kNxDomain},
                                                      {"x.shop.cdn.test", Type::kA, Rcode::kNxDomain}};
  for (const auto& [asked, type, code] : all) {
    const std::string reply = ask(message_of({.name = asked, .type = type, .edns = true, .options = subnet}));
    EXPECT_EQ(code_of(reply), code) << asked;
    const std::vector<Found> found = records_of(reply);
    ASSERT_EQ(found.size(), 2U) << asked;
    EXPECT_EQ(found[0].type, Type::kSoa);
    EXPECT_EQ(found[0].owner, "cdn.test");
    EXPECT_EQ(found[1].data[7], 0) << "the scope";
  }
}

TEST_F(ResponderTest, RecordsAreAsWritten) {
  const std::vector<Found> servers = records_of(ask(message_of({.name = "CDN.test", .type = Type::kNs})));
  ASSERT_EQ(servers.size(), 3U);
  EXPECT_EQ(servers[2].owner, "ns1.CDN.test") << "glue";
  EXPECT_EQ(records_of(ask(message_of({.name = "ns1.cdn.test"}))).size(), 1U);
  const std::string alias = ask(message_of({.name = "a.b.cdn.test", .type = Type::kAaaa}));
  EXPECT_EQ(records_of(alias).at(0).type, Type::kCname);
  EXPECT_EQ(records_of(ask(message_of({.name = "cdn.test", .type = Type::kTxt}))).at(0).data, "\5hello");
  EXPECT_EQ(records_of(ask(message_of({.name = "shop.cdn.test", .type = Type::kAny}))).at(0).type,
            Type::kHinfo);
}

TEST_F(ResponderTest, OthersAreRefused) {
  EXPECT_EQ(code_of(ask(message_of({.name = "www.other.test"}))), Rcode::kRefused);
  EXPECT_EQ(code_of(ask(message_of({.name = "xcdn.test"}))), Rcode::kRefused);
  for (const Type type : {Type::kAxfr, Type::kIxfr})
    EXPECT_EQ(code_of(ask(message_of({.name = "cdn.test", .type = type}), "192.0.2.1", true)),
              Rcode::kRefused);
  std::string chaos = message_of({.name = "cdn.test", .type = Type::kTxt});
  chaos.back() = 3;
  EXPECT_EQ(code_of(ask(chaos)), Rcode::kRefused);
  EXPECT_TRUE(ask(message_of({.flags = 0x8000})).empty());
}

TEST_F(ResponderTest, LongAnswersComeByTcp) {
  const std::string asked =
      message_of({.name = "long.cdn.test", .type = Type::kTxt, .edns = true, .udp_bytes = 4096});
  const std::string cut = ask(asked);
  EXPECT_TRUE(is_cut(cut));
  EXPECT_LE(cut.size(), 64U);
  EXPECT_EQ(records_of(ask(asked, "192.0.2.1", true)).size(), 101U);
}

TEST_F(ResponderTest, TheRateLimitSparesTcpAndCookies) {
  const std::string asked =
      message_of({.name = "shop.cdn.test", .edns = true, .options = option(10, "12345678")});
  const std::string first = ask(asked);
  ASSERT_FALSE(is_cut(first));
  const std::string cookie = records_of(first).at(1).data.substr(4);
  ASSERT_EQ(cookie.size(), 24U);
  for (int i = 0; i < 999; ++i) ASSERT_FALSE(is_cut(ask(asked, "198.51.100." + std::to_string(i % 250))));
  const std::string cut = ask(asked);
  EXPECT_TRUE(is_cut(cut));
  EXPECT_LE(cut.size(), asked.size() + 16) << "nobody is sent more than was paid for";
  EXPECT_FALSE(is_cut(ask(asked, "198.51.100.100", true)));
  EXPECT_FALSE(
      is_cut(ask(message_of({.name = "shop.cdn.test", .edns = true, .options = option(10, cookie)}))));
  EXPECT_FALSE(is_cut(ask(asked, "198.51.101.100"))) << "another network";
  udp_.begin_batch(kNow_s + 1);
}

TEST_F(ResponderTest, AZoneMayBeReplacedAtAnyTime) {
  Zone::Contents changed = contents();
  changed.sites.clear();
  zone_.publish({std::make_shared<Zone>(std::move(changed)),
                 std::make_shared<dns::ServerCookies>(*dns::ServerCookies::parse_secrets(kSecret))});
  EXPECT_EQ(code_of(ask(message_of({.name = "shop.cdn.test"}))), Rcode::kNxDomain);
}

}  // namespace
}  // namespace meridian::name_server

#include "control-plane/dns/http3_records.h"

#include <gmock/gmock.h>

namespace meridian::name_server {
namespace {

class Http3RecordsTest : public testing::Test {
 protected:
  using Reachability = probe::QuicReachability;

  Http3RecordsTest() {
    regions_.resize(2);
    regions_[0].addresses = {*SocketAddress::from_ip("192.0.2.1", 0),
                             *SocketAddress::from_ip("2001:db8::1", 0)};
    regions_[1].addresses = {*SocketAddress::from_ip("192.0.2.2", 0)};
    for (const char* ip : {"192.0.2.1", "2001:db8::1", "192.0.2.2"}) set(ip, Reachability::kAnswering);
  }
  void set(const std::string& ip, Reachability reachability) {
    results_[UdpEndpoint(ip, 443)] = reachability;
  }
  static std::string data_of(std::string_view value) {
    return *dns::parse_record_data(dns::Type::kHttps, value);
  }
  // Returns "" if the record is omitted.
  std::string published(std::string_view value, std::string_view owner = "shop.test") const {
    config::DnsZoneLayout layout;
    layout.steered.push_back({*dns::DomainName::parse("shop.test"), 0, ""});
    layout.records.push_back({*dns::DomainName::parse(owner), dns::Type::kHttps, 60, data_of(value)});
    const auto records = records_with_verified_http3(layout, regions_, results_);
    return records.empty() ? "" : records.front().data;
  }
  bool has_h3() const { return published("1 . alpn=h3") == data_of("1 . alpn=h3"); }

  std::vector<control::steering::Region> regions_;
  QuicProbeResults results_;
};

TEST_F(Http3RecordsTest, RemovesOnlyH3AndOnlyForSteeredTargets) {
  EXPECT_EQ(published("1 . alpn=h2,h3,h3x port=8443"), data_of("1 . alpn=h2,h3x port=8443"));
  results_.clear();
  EXPECT_EQ(published("1 . alpn=h3"), data_of("1 ."));
  EXPECT_EQ(published("1 . alpn=h3 no-default-alpn"), "");
  EXPECT_EQ(published("1 SHOP.test. alpn=h3", "mail.test"), data_of("1 SHOP.test."));
  EXPECT_EQ(published("1 . alpn=h3", "mail.test"), data_of("1 . alpn=h3"));
  EXPECT_EQ(published("1 other.test. alpn=h3"), data_of("1 other.test. alpn=h3"));
}

TEST_F(Http3RecordsTest, SilentAddressCountsOnlyWhileItGetsClients) {
  EXPECT_TRUE(has_h3());
  set("2001:db8::1", Reachability::kUnreachable);
  EXPECT_FALSE(has_h3());
  regions_[0].faults.push_back({"2001:db8::1", ""});
  EXPECT_TRUE(has_h3());
  set("192.0.2.2", Reachability::kUnreachable);
  EXPECT_FALSE(has_h3());
  regions_[1].health = wire::RegionHealthState::kDead;
  EXPECT_TRUE(has_h3());
  regions_[0].health = wire::RegionHealthState::kDead;
  EXPECT_FALSE(has_h3());
}

TEST_F(Http3RecordsTest, AddressWithoutRouteNeedsAnotherAnswerFromItsRegion) {
  set("2001:db8::1", Reachability::kNotProbed);
  EXPECT_TRUE(has_h3());
  set("192.0.2.1", Reachability::kNotProbed);
  EXPECT_FALSE(has_h3());
}

}  // namespace
}  // namespace meridian::name_server

#include "control-plane/dns/zone_updater.h"

#include <gtest/gtest.h>

#include <random>
#include <set>

#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "lib/base/private_file.h"
#include "lib/geo/location_table.h"
#include "tests/control-plane/dns/clients.h"
#include "tests/lib/net/harness.h"
#include "tests/processes/temporary_folder.h"

namespace meridian::name_server {
namespace {

constexpr std::string_view kFleet = R"(
regions:
  - { name: eu, country: DE, addresses: [192.0.2.1, "2001:db8::1"] }
  - { name: us, country: US, addresses: [192.0.2.2, "2001:db8::2"] }
steering:
  zone: cdn.test
  anycast: [192.0.2.99]
  name_servers: [ { name: ns1.cdn.test, addresses: [192.0.2.53] } ]
health: {}
sites:
  - { name: shop, hosts: [shop.test], origins: [ { url: "http://192.0.2.9" } ] }
  - name: bank
    hosts: [bank.test]
    origins: [ { url: "http://192.0.2.9" } ]
    serve_from: { countries: [DE], anycast: true }
)";

std::shared_ptr<const config::FleetZoneConfig> fleet(std::string_view text = kFleet) {
  auto document = config::parse_fleet_zone_config(text, "fleet.yaml");
  EXPECT_TRUE(document) << document.error().context;
  return std::make_shared<const config::FleetZoneConfig>(*std::move(document));
}

std::shared_ptr<const geo::GeoLocator> places(std::string_view country, std::string_view region = {}) {
  geo::GeoLocation place;
  place.region = region;
  place.country = geo::Country::parse(country);
  return std::make_shared<geo::GeoLocator>(std::vector<std::shared_ptr<const geo::LocationTable>>{
      geo::build_location_table({{*Cidr::parse("203.0.113.0/24"), place}})});
}

std::vector<wire::RegionHealthVerdict> dead(std::string_view region) {
  std::vector<wire::RegionHealthVerdict> verdicts(1);
  verdicts[0].region = region;
  verdicts[0].state = wire::RegionHealthState::kDead;
  return verdicts;
}

class ZoneKeeperTest : public testing::Test {
 protected:
  ZoneKeeperTest()
      : loop_(test::make_loop(clock_)), keeper_(*loop_, [this](auto zone) { zone_ = std::move(zone); }) {}

  // Waits for the next zone, while the clock stands still.
  bool gets_zone() {
    zone_ = nullptr;
    return test::drive(*loop_, [this] { return zone_ != nullptr; });
  }
  // Lets time pass until `shop` has this address, and nothing else happen.
  bool comes_to(int address) {
    return test::drive(*loop_, [&] {
      clock_.advance_ms(ZoneUpdater::kStepMs);
      return addresses_of("shop") == std::vector{address};
    });
  }
  // The last bytes of all addresses that a client of 203.0.113.0/24 gets.
  std::vector<int> addresses_of(std::string_view site) const {
    const dns::DomainName name = *dns::DomainName::parse(std::string(site) + ".cdn.test");
    const GeoDnsAnswers& steered = *zone_->find_exact_name(name.wire_format())->steered;
    const std::string& records =
        steered.v4.answers[steered.v4.clients->find_answer_index(ip("203.0.113.1")).answer].records;
    std::vector<int> bytes;
    for (std::size_t end = 16; end <= records.size(); end += 16) bytes.push_back(records[end - 1]);
    return bytes;
  }

  ManualClock clock_;
  std::unique_ptr<EventLoop> loop_;
  std::shared_ptr<const Zone> zone_;
  ZoneUpdater keeper_;
};

TEST_F(ZoneKeeperTest, FollowsPlacesAndVerdicts) {
  keeper_.set_input_and_rebuild(places("US"));
  keeper_.build_first_zone();
  EXPECT_EQ(zone_, nullptr) << "there is no document yet";
  keeper_.set_input_and_rebuild(fleet());
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  EXPECT_EQ(addresses_of("bank"), (std::vector{1, 99})) << "may be served from Germany only";
  keeper_.set_input_and_rebuild(places("DE"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
  keeper_.set_input_and_rebuild(dead("eu"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  EXPECT_EQ(addresses_of("bank"), (std::vector{1, 99})) << "nobody else may serve it";
}

TEST_F(ZoneKeeperTest, FirstZoneUsesPlacesThatArriveAfterItsPreparation) {
  keeper_.set_input_and_rebuild(places("US"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.prepare_first_zone();
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
}

TEST_F(ZoneKeeperTest, ASiteHasNamesInRegions) {
  std::string text(kFleet);
  const std::string_view bank = "    hosts: [bank.test]\n";
  text.insert(text.find(bank), "    region_redirect: { host: \"{region}.{host}\" }\n");
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet(text));
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("eu.bank"), std::vector{1});
  EXPECT_EQ(addresses_of("us.bank"), (std::vector{1, 99})) << "may not be served from there";
  EXPECT_EQ(zone_->find_exact_name(dns::DomainName::parse("eu.shop.cdn.test")->wire_format()), nullptr);

  text.replace(text.find("countries: [DE], "), 17, "");
  keeper_.set_input_and_rebuild(fleet(text));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("us.bank"), std::vector{2}) << "whoever asks";
  keeper_.set_input_and_rebuild(dead("us"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("us.bank"), (std::vector{1, 99})) << "who has been sent there must not be lost";
}

TEST_F(ZoneKeeperTest, ARegionThatHasRecoveredGetsItsClientsBack) {
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.build_first_zone();
  keeper_.set_input_and_rebuild(dead("eu"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  keeper_.set_input_and_rebuild(std::vector<wire::RegionHealthVerdict>());
  ASSERT_TRUE(gets_zone());
  // The first look at the map finds nobody moving yet. A new document's zone comes after it.
  clock_.advance_ms(2 * ZoneUpdater::kStepMs);
  loop_->run_once();
  keeper_.set_input_and_rebuild(fleet());
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  EXPECT_TRUE(comes_to(1));
}

TEST_F(ZoneKeeperTest, ClientsLeaveARegionThatDrains) {
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
  keeper_.set_drains({{"eu", {}}});
  EXPECT_TRUE(comes_to(2));
  keeper_.set_drains({});
  EXPECT_TRUE(comes_to(1));
}

TEST_F(ZoneKeeperTest, ClientsSentByHandLeaveARegionThatServesNobodyElse) {
  std::string text(kFleet);
  text.replace(text.find("country: US"), 11, "country: US, weight: 0");
  keeper_.set_input_and_rebuild(places("DE", "us"));
  keeper_.set_input_and_rebuild(fleet(text));
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  keeper_.set_input_and_rebuild(dead("us"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
  keeper_.set_input_and_rebuild(std::vector<wire::RegionHealthVerdict>());
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  keeper_.set_drains({{"us", {}}});
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
}

TEST_F(ZoneKeeperTest, GoesByTheLeadersMap) {
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
  const std::vector<std::vector<steering::RegionTrafficShare>> to_us(geo::all_areas().size(), {{1, 100}});
  keeper_.set_leader_steering_map(std::make_shared<const steering::SteeringMap>(
      std::vector<steering::SteeringMap::Region>{{"eu"}, {"us"}}, std::vector<steering::RegionConstraint>{{}},
      to_us, 0));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  EXPECT_EQ(addresses_of("bank"), (std::vector{1, 99}))
      << "its class is new, and may be served from Germany only";
  // The leader may have died with the region.
  keeper_.set_input_and_rebuild(dead("us"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
  keeper_.set_input_and_rebuild(std::vector<wire::RegionHealthVerdict>());
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  // A control plane without maps: nobody moves at once.
  keeper_.set_leader_steering_map(nullptr);
  EXPECT_TRUE(comes_to(1));
}

TEST_F(ZoneKeeperTest, FirstZoneWaitsUntilItsPlacesAreIndexed) {
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.build_first_zone();
  keeper_.set_input_and_rebuild(places("US"));
  keeper_.set_input_and_rebuild(fleet());
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
}

TEST_F(ZoneKeeperTest, TheNextRegionComesSecond) {
  std::string text(kFleet);
  text.replace(text.find("hosts: [shop.test]"), 18, "hosts: [shop.test], serve_from: { next: true }");
  text.replace(text.find("steering:"), 9,
               R"(  - { name: ap, country: SG, addresses: [192.0.2.3, "2001:db8::3"] }
steering:)");
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet(text));
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), (std::vector{1, 2}));
  keeper_.set_input_and_rebuild(dead("us"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), (std::vector{1, 3}));
  keeper_.set_input_and_rebuild(dead("eu"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop").size(), 2U);
  EXPECT_NE(addresses_of("shop"), (std::vector{1, 3}));
}

TEST_F(ZoneKeeperTest, WhenAllRegionsAreDeadAllAreUsed) {
  keeper_.set_input_and_rebuild(places("DE"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.build_first_zone();
  std::vector<wire::RegionHealthVerdict> both = dead("eu");
  both.push_back(dead("us").front());
  keeper_.set_input_and_rebuild(dead("eu"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
  keeper_.set_input_and_rebuild(both);
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{1}) << "as if both were well";
  // The first that returns serves everybody at once.
  keeper_.set_input_and_rebuild(dead("eu"));
  ASSERT_TRUE(gets_zone());
  EXPECT_EQ(addresses_of("shop"), std::vector{2});
}

TEST_F(ZoneKeeperTest, AVerdictThatWasKeptCountsFromTheFirstAnswerOn) {
  keeper_.set_input_and_rebuild(dead("us"));
  keeper_.set_input_and_rebuild(places("US"));
  keeper_.set_input_and_rebuild(fleet());
  keeper_.build_first_zone();
  EXPECT_EQ(addresses_of("shop"), std::vector{1});
}

// A name server with German clients, whose leader never changes its map.
class RestartableServer {
 public:
  struct Knowledge {
    bool has_leader = false;
    bool is_eu_dead = false;
    bool is_eu_drained = false;
  };
  explicit RestartableServer(EventLoop& loop) : loop_(loop) {}

  void restart(Knowledge known) {
    zones_.emplace(loop_, [this](auto zone) { zone_ = std::move(zone); }, ZoneUpdater::BuildMode::kLoop);
    zones_->set_data_folder(folder_.path());
    geo::GeoLocation germany;
    germany.country = geo::Country::parse("DE");
    zones_->set_input_and_rebuild(
        std::make_shared<geo::GeoLocator>(std::vector<std::shared_ptr<const geo::LocationTable>>{
            geo::build_location_table({{*Cidr::parse("11.0.0.0/12"), germany}})}));
    zones_->set_input_and_rebuild(fleet_);
    if (known.has_leader) {
      zones_->set_leader_steering_map(
          std::make_shared<const steering::SteeringMap>(control::steering::compute_next_steering_map(
              {}, control::steering::make_steering_snapshot(fleet_->fleet))));
    }
    learn(known);
    zones_->build_first_zone();
  }
  void learn(Knowledge known) {
    zones_->set_input_and_rebuild(known.is_eu_dead ? dead("eu") : std::vector<wire::RegionHealthVerdict>());
    zones_->set_drains(known.is_eu_drained ? wire::Drains{{"eu", {}}} : wire::Drains(), known.is_eu_drained);
  }
  std::string own_map_file() const { return folder_.path() + "/own-map"; }
  // Returns how many of 200 networks are sent to eu.
  int clients_of_eu() const {
    const auto name = *dns::DomainName::parse("shop.cdn.test");
    const auto& v4 = zone_->find_exact_name(name.wire_format())->steered->v4;
    int count = 0;
    for (int i = 0; i < 200; ++i) {
      const auto found = v4.clients->find_answer_index(
          ip("11." + std::to_string(i / 16) + "." + std::to_string(i % 16 * 16) + ".1"));
      count += v4.answers[found.answer].records.back() == 1 ? 1 : 0;
    }
    return count;
  }

 private:
  EventLoop& loop_;
  const test::TemporaryFolder folder_;
  const std::shared_ptr<const config::FleetZoneConfig> fleet_ = fleet();
  std::shared_ptr<const Zone> zone_;
  std::optional<ZoneUpdater> zones_;
};

// The oracle is a second name server that never restarts.
TEST_F(ZoneKeeperTest, RestartsChangeNoStepOfARampOrDrain) {
  constexpr std::int64_t kTtlMs = 30'000;
  std::set<int> shares;
  for (unsigned seed = 0; seed < 8; ++seed) {
    std::minstd_rand random(seed + 1);
    RestartableServer::Knowledge known{.has_leader = seed % 2 == 0};
    RestartableServer steady(*loop_), restarting(*loop_);
    steady.restart(known);
    restarting.restart(known);
    for (int step = 0; step < 16; ++step) {
      known.is_eu_dead = seed % 4 < 2 && step < 2;
      known.is_eu_drained = seed % 4 >= 2 && step < 3 + static_cast<int>(seed / 4);
      steady.learn(known);
      restarting.learn(known);
      if (random() % 2 == 0) restarting.restart(known);
      ASSERT_EQ(restarting.clients_of_eu(), steady.clients_of_eu()) << "seed " << seed << ", step " << step;
      shares.insert(steady.clients_of_eu());
      clock_.advance_ms(kTtlMs);
      loop_->run_once_simulated();
    }
  }
  EXPECT_GT(shares.size(), 10U);
}

TEST_F(ZoneKeeperTest, TruncatedOwnMapIsIgnored) {
  RestartableServer server(*loop_);
  server.restart({.has_leader = true, .is_eu_drained = true});
  const std::string whole = read_private_file(server.own_map_file()).value_or(std::nullopt).value_or("");
  ASSERT_GT(whole.size(), 100U);
  for (std::size_t size = 0; size + 1 < whole.size(); size += whole.size() / 20) {
    ASSERT_TRUE(write_private_file(server.own_map_file(), whole.substr(0, size)));
    server.restart({.has_leader = true});
    EXPECT_EQ(server.clients_of_eu(), 200) << size;
  }
  ASSERT_TRUE(write_private_file(server.own_map_file(), whole));
  server.restart({.has_leader = true});
  EXPECT_LT(server.clients_of_eu(), 200);
}

TEST_F(ZoneKeeperTest, OwnMapOfALongAbsenceIsIgnored) {
  RestartableServer server(*loop_);
  server.restart({.has_leader = true, .is_eu_drained = true});
  ASSERT_EQ(server.clients_of_eu(), 0);
  clock_.advance_ms(3'600'000);
  loop_->run_once_simulated();
  server.restart({.has_leader = true});
  EXPECT_EQ(server.clients_of_eu(), 200);
}

}  // namespace
}  // namespace meridian::name_server

#include "edge/sites/client_traffic.h"

#include <gtest/gtest.h>

#include "lib/geo/areas.h"

namespace meridian::edge {
namespace {

geo::Place place_in(std::string_view country) {
  geo::Place place;
  place.country = geo::Country::parse(country);
  return place;
}

TEST(ClientTraffic, TakesOneIn64) {
  const std::atomic<bool> is_wanted{true};
  ClientTraffic traffic(is_wanted);
  constexpr int kRequests = 1'000'000;
  for (int i = 0; i < kRequests; ++i) {
    if (traffic.takes_request()) traffic.add_request(place_in("BE"));
  }
  std::vector<ClientTraffic::Sums> areas;
  traffic.add_to(areas);
  EXPECT_NEAR(static_cast<double>(areas[*geo::area_named("BE")].requests), kRequests, 0.05 * kRequests);
}

TEST(ClientTraffic, TakesNobodyWhileNobodyWantsToKnow) {
  std::atomic<bool> is_wanted{false};
  ClientTraffic traffic(is_wanted);
  const auto taken = [&] {
    int count = 0;
    for (int i = 0; i < 1000; ++i) count += traffic.takes_connection() ? 1 : 0;
    return count;
  };
  EXPECT_EQ(taken(), 0);
  is_wanted = true;
  EXPECT_GT(taken(), 5);
}

TEST(ClientTraffic, SumsRoundTripsByArea) {
  const std::atomic<bool> is_wanted{true};
  ClientTraffic one(is_wanted), two(is_wanted);
  one.add_round_trip(place_in("BE"), 20'000);
  two.add_round_trip(place_in("BE"), 30'000);
  two.add_round_trip(place_in("BE"), 0);  // not known
  two.add_round_trip(geo::Place(), 5);    // nobody knows where that is
  std::vector<ClientTraffic::Sums> areas;
  one.add_to(areas);
  two.add_to(areas);
  std::uint64_t all = 0;
  for (const ClientTraffic::Sums& each : areas) all += each.round_trips;
  EXPECT_EQ(all, 2U);
  EXPECT_EQ(areas[*geo::area_named("BE")].round_trips_us, 50'000U);
}

}  // namespace
}  // namespace meridian::edge

#include "control-plane/drill/environment/fleet_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "control-plane/drill/environment/fleet_topology.h"

namespace meridian::drill {
namespace {

// Answers as the API does, and notes what changes something.
class Api {
 public:
  ApiRequestFn ask() {
    return [this](const std::string& method, const std::string& target, const std::string&) {
      if (method != "GET") changes.push_back(method + " " + target);
      const auto answer = answers.find(target);
      if (answer == answers.end())
        return Result<wire::Json>(fail(ErrorCode::kInvalid, ErrorSource::kOperator, "no " + target));
      return wire::Json::parse(answer->second);
    };
  }
  std::map<std::string, std::string> answers;
  std::vector<std::string> changes;
};

std::string region(const std::string& state, const std::string& more = "") {
  return R"({"region":"eu","state":")" + state + R"(","unreachable_from":[])" + more + "}";
}

class FleetCalls : public testing::Test {
 protected:
  FleetCalls() {
    api_.answers["/v1/regions"] =
        "{\"regions\":[" + region("up") + R"(,{"region":"us","state":"up","unreachable_from":[]}]})";
    api_.answers["/v1/edges"] =
        R"({"more":true,"next":"eu-1","edges":[
            {"name":"eu-1","region":"eu","addresses":["https://192.0.2.1:443"],"state":"up",
             "report":{"requests_per_s":100.5,"errors_per_s":1.000,"hit_ratio":0.900}}]})";
    api_.answers["/v1/edges?after=eu-1"] =
        R"({"edges":[{"name":"eu-2","region":"eu","addresses":["http://edge.test"],"state":"up",
             "report":{"requests_per_s":50,"errors_per_s":0}},
            {"name":"eu-3","region":"eu","state":"unreachable","report":{"requests_per_s":7}}]})";
  }
  std::string danger(const std::string& of_eu, const std::string& drained) {
    api_.answers["/v1/regions"] = "{\"regions\":[" + of_eu + "]}";
    return why_drain_is_unsafe(fetch_region_statuses(api_.ask()).value(), drained);
  }
  Api api_;
};

TEST_F(FleetCalls, EdgesAreSummedByRegion) {
  const Result<std::vector<DrillRegionStatus>> sight = fetch_region_statuses(api_.ask());
  ASSERT_TRUE(sight) << sight.error().context;
  ASSERT_EQ(sight->size(), 2U);
  EXPECT_DOUBLE_EQ(sight->at(0).requests_per_s, 150.5);
  EXPECT_DOUBLE_EQ(sight->at(0).errors_per_s, 1);
  EXPECT_DOUBLE_EQ(sight->at(0).hits_per_s, 90.45);
  EXPECT_EQ(sight->at(1).requests_per_s, 0);
}

TEST_F(FleetCalls, ADrillNeedsAFleetThatIsWell) {
  EXPECT_EQ(danger(region("up"), "us"), "");
  EXPECT_EQ(danger(region("unknown"), "us"), "");
  EXPECT_EQ(danger(region("ill"), "us"), "eu is ill");
  EXPECT_EQ(danger(region("dead"), "eu"), "eu is dead");
  const std::string drains = region("up", R"(,"drain":{"since_ms":1,"by":"ops","seq":7})");
  EXPECT_EQ(danger(drains, "us"), "eu is also being drained by ops");
  EXPECT_EQ(danger(drains, "eu"), "");
  EXPECT_EQ(danger(R"({"region":"eu","state":"up","unreachable_from":["ap"]})", "us"),
            "eu cannot be reached from ap");
}

TEST_F(FleetCalls, OnlyItsOwnDrainIsEnded) {
  api_.answers["/v1/regions/eu/drain"] = R"({"seq":7})";
  EXPECT_EQ(start_or_extend_drain(api_.ask(), "eu", 1000), 7U);
  api_.changes.clear();
  api_.answers["/v1/regions/eu"] = region("up");
  EXPECT_TRUE(end_drain(api_.ask(), "eu", 7));
  api_.answers["/v1/regions/eu"] = region("up", R"(,"drain":{"since_ms":1,"by":"ops","seq":8})");
  EXPECT_TRUE(end_drain(api_.ask(), "eu", 7));
  EXPECT_THAT(api_.changes, testing::IsEmpty());
  EXPECT_TRUE(end_drain(api_.ask(), "eu", 8));
  EXPECT_TRUE(end_drain(api_.ask(), "eu", kAnySeq));
  EXPECT_THAT(api_.changes,
              testing::ElementsAre("DELETE /v1/regions/eu/drain", "DELETE /v1/regions/eu/drain"));
}

TEST_F(FleetCalls, AFleetIsKnownByItsAddressesAndNames) {
  std::vector<DrillRegion> regions(2);
  regions[0].name = "eu";
  regions[1].name = "us";
  const SocketAddress shared = SocketAddress::from_ip("192.0.2.9", 0).value();
  for (DrillRegion& each : regions) each.edges = {{"", shared, ""}};
  const std::vector<wire::Json> edges = fetch_edges(api_.ask()).value();
  const Result<DrillTopology> world = topology_from_fleet(regions, edges, {"192.0.2.53", "127.0.0.1:5353"});
  ASSERT_TRUE(world) << world.error().context;
  EXPECT_EQ(world->find_edge_by_ip("192.0.2.1")->region, 0U);
  EXPECT_EQ(world->find_edge_by_ip("192.0.2.1")->port, 0);
  EXPECT_FALSE(world->find_edge_by_ip("192.0.2.9")) << "both regions announce it";
  EXPECT_EQ(world->find_region_index_by_edge("eu-2"), 0U) << "it has no IP address, and answers by its name";
  EXPECT_EQ(world->places[0].resolvers[0].address, "192.0.2.53:53");
  EXPECT_EQ(world->places[0].resolvers[1].address, "127.0.0.1:5353");
  EXPECT_EQ(topology_from_fleet(regions, edges, {})->places[0].resolvers[0].address, "");
  EXPECT_FALSE(topology_from_fleet(regions, edges, {"dns"}));
}

TEST_F(FleetCalls, NamesEachRegionThatLacksItsUsualClients) {
  const auto unsettled = [this](const std::string& state, const std::string& more) {
    api_.answers["/v1/regions"] = "{\"regions\":[" + region(state, more) + "]}";
    return fetch_unsettled_regions(api_.ask()).value();
  };
  using testing::ElementsAre;
  EXPECT_THAT(unsettled("up", R"(,"faults":[])"), ElementsAre());
  EXPECT_THAT(unsettled("unknown", ""), ElementsAre());
  EXPECT_THAT(unsettled("ill", R"(,"faults":[{}])"), ElementsAre("eu was ill"));
  EXPECT_THAT(unsettled("up", R"(,"faults":[{}])"), ElementsAre("eu had a failing address"));
  EXPECT_THAT(unsettled("up", R"(,"drain":{})"), ElementsAre("eu was drained"));
  EXPECT_THAT(unsettled("up", R"(,"ramp":{})"), ElementsAre("the clients of eu were still returning"));
}

}  // namespace
}  // namespace meridian::drill

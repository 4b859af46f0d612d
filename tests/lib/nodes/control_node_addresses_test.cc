#include "lib/nodes/control_node_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "lib/base/private_file.h"
#include "tests/control-plane/folder.h"

namespace meridian {
namespace {

using testing::ElementsAre;
using Urls = std::vector<std::string>;

std::string public_url(int node) { return "https://node-" + std::to_string(node) + ".test:7400"; }
std::string private_url(int node) { return "https://10.0.0." + std::to_string(node) + ":7400"; }

// Nodes that each have a public and a private address, and list the public ones.
struct ModelCluster {
  std::set<int> members;
  std::set<int> running;
  bool reaches_public_addresses = true;

  std::optional<int> node_at(const std::string& url) const {
    for (const int node : running) {
      if (url == private_url(node) || (reaches_public_addresses && url == public_url(node))) return node;
    }
    return std::nullopt;
  }
  void run_rounds(KnownNodes& known, int rounds) const {
    Urls listed;
    for (const int member : members) listed.push_back(public_url(member));
    for (; rounds > 0; --rounds) {
      std::map<std::string, NodeDescription> responses;
      for (const std::string& url : known.candidates()) {
        if (const std::optional<int> node = node_at(url)) responses[url] = {std::to_string(*node), listed};
      }
      known.update(responses);
    }
  }
  std::multiset<int> reached_nodes(const KnownNodes& known) const {
    std::multiset<int> nodes;
    for (const std::string& url : known.in_use) {
      if (const std::optional<int> node = node_at(url)) nodes.insert(*node);
    }
    return nodes;
  }
};

TEST(KnownNodesTest, ReachEachRunningNodeOnceWhileNodesAreAddedRemovedAndStopped) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    ModelCluster cluster{{1, 2, 3}, {1, 2, 3}};
    KnownNodes known{{random() % 2 == 0 ? public_url(1) : private_url(1)}};
    for (const int node : {2, 3}) {
      if (random() % 2 == 0)
        known.configured.push_back(random() % 2 == 0 ? public_url(node) : private_url(node));
    }
    known.in_use = known.configured;
    for (int step = 0; step < 30; ++step) {
      cluster.run_rounds(known, 2);
      ASSERT_THAT(cluster.reached_nodes(known), testing::ElementsAreArray(cluster.running))
          << "seed " << seed;
      if (cluster.running == cluster.members) {
        ASSERT_EQ(known.in_use.size(), cluster.members.size()) << "seed " << seed;
      }
      const int node = 1 + static_cast<int>(random() % 6);
      if (cluster.running == std::set{node}) continue;
      const auto change = random() % 3;
      if (change == 0) cluster.members.insert(node), cluster.running.insert(node);
      if (change == 1) cluster.members.erase(node);
      if (change != 0) cluster.running.erase(node);
    }
  }
}

TEST(KnownNodesTest, KeepTheConfiguredAddressesIfTheListedOnesAreUnreachable) {
  const Urls configured = {private_url(1), private_url(2), private_url(3)};
  KnownNodes known{configured};
  ModelCluster{{1, 2, 3}, {1, 2}, false}.run_rounds(known, 3);
  EXPECT_EQ(known.in_use, configured);
}

TEST(KnownNodesTest, RememberEverythingWhileNoNodeAnswers) {
  KnownNodes known{{public_url(1)}};
  ModelCluster{{1, 2, 3}, {1, 2}}.run_rounds(known, 2);
  const KnownNodes before = known;
  ModelCluster{{1, 2, 3}, {}}.run_rounds(known, 2);
  EXPECT_EQ(known, before);
  ModelCluster{{1, 2, 3}, {3}}.run_rounds(known, 1);
  EXPECT_THAT(known.in_use, ElementsAre(public_url(1), public_url(2), public_url(3)));
}

TEST(KnownNodesTest, KeepAConfiguredNodeOfAnOlderRelease) {
  KnownNodes known{{public_url(1), public_url(2)}};
  known.update({{public_url(1), {"1", {public_url(1)}}}, {public_url(2), {}}});
  EXPECT_THAT(known.in_use, ElementsAre(public_url(1), public_url(2)));
}

TEST(KnownNodesTest, ReplaceALoadBalancerByTheNodes) {
  const Urls listed = {public_url(1), public_url(2)};
  KnownNodes known{{"https://balancer.test"}};
  known.update({{"https://balancer.test", {"2", listed}}});
  known.update(
      {{"https://balancer.test", {"1", listed}}, {listed[0], {"1", listed}}, {listed[1], {"2", listed}}});
  EXPECT_EQ(known.in_use, listed);
}

TEST(NodeDescriptionTest, HasOnlyAddressesWithTls) {
  const NodeDescription description =
      parse_node_description(serialize({"7", {"http://a:7400", "https://b:7400/", "https://c/path", ""}}));
  EXPECT_EQ(description.instance, "7");
  EXPECT_THAT(description.nodes, ElementsAre("https://b:7400"));
  EXPECT_EQ(parse_node_description("[").instance, "");
}

TEST(ControlNodeAddressesTest, OutlastARestartUnlessTheConfiguredOnesChangeOrTheFileIsDamaged) {
  const control::Folder folder;
  const Urls configured = {public_url(1)};
  const KnownNodes known{configured, {public_url(2), public_url(3)}, {public_url(2)}};
  ControlNodeAddresses addresses(configured, folder.path());
  addresses.set_known(known);
  ASSERT_TRUE(addresses.save());
  EXPECT_EQ(ControlNodeAddresses(configured, folder.path()).known(), known);
  EXPECT_THAT(ControlNodeAddresses({public_url(9)}, folder.path()).known().candidates(),
              ElementsAre(public_url(9)));
  ASSERT_TRUE(write_private_file(folder / "control-nodes.json", "{"));
  EXPECT_EQ(ControlNodeAddresses(configured, folder.path()).in_use(), configured);
}

}  // namespace
}  // namespace meridian

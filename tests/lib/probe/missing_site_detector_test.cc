#include "lib/probe/missing_site_detector.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "lib/probe/probe_answer.h"

namespace meridian::probe {
namespace {

TEST(MissingSiteDetector, FindsTheDrawnGapsAmongTenThousandSites) {
  ProbedSiteIndex::Sites sites(10'000);
  for (std::size_t i = 0; i < sites.size(); ++i) {
    sites[i].name = std::to_string(i);
    sites[i].patterns = {sites[i].name + ".test"};
    if (i % 4 == 0) sites[i].patterns.push_back("*." + sites[i].name + ".test");
    if (i % 7 == 0) sites[i].regions = {"us"};
  }
  const ProbedSiteIndex index(std::make_shared<const ProbedSiteIndex::Sites>(sites), {});
  for (unsigned seed = 0; seed < 12; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const bool is_detached = seed % 2 == 0;
    HostFilter sent;
    std::vector<std::string> expected;
    for (const health::SiteProbeSettings& site : sites) {
      std::size_t lacking = 0;
      for (const std::string& pattern : site.patterns) {
        if (random() % 1000 < seed)
          ++lacking;
        else
          sent.add(pattern);
      }
      if (site.regions.empty() && lacking >= (is_detached ? 1 : site.patterns.size()))
        expected.push_back(site.name);
    }
    if (expected.size() > MissingSiteDetector::kMaxListed) {
      expected.resize(MissingSiteDetector::kMaxListed);
      if (is_detached) expected.emplace_back();
    }
    MissingSiteDetector detector;
    const auto faulty_sites = [&] {
      const ProbeAnswer answer = parse_probe_answer(200, "this edge serves\n" + sent.bytes());
      detector.compare(index, "eu", answer.hosts.value_or(HostFilter()), is_detached);
      std::vector<wire::AddressFault> faults;
      detector.append_faults("192.0.2.1", faults);
      std::vector<std::string> names(faults.size());
      std::ranges::transform(faults, names.begin(), &wire::AddressFault::site);
      return names;
    };
    EXPECT_TRUE(faulty_sites().empty()) << "the edge may be about to get the version";
    EXPECT_EQ(faulty_sites(), expected);
    sent.add_all_patterns();
    EXPECT_TRUE(faulty_sites().empty());
  }
}

TEST(MissingSiteDetector, ADetachedEdgeLacksANewSiteAtOnceButKeepsASiteWithANewHost) {
  ProbedSiteIndex::Sites sites(2);
  sites[0].name = "shop";
  sites[0].patterns = {"shop.test", "www.shop.test"};
  sites[1].name = "blog";
  sites[1].patterns = {"blog.test"};
  const ProbedSiteIndex index(std::make_shared<const ProbedSiteIndex::Sites>(sites), {});
  HostFilter hosts;
  hosts.add("shop.test");
  MissingSiteDetector detector;
  for (int i = 0; i < 2; ++i) detector.add_new_sites(index, "eu", hosts);
  std::vector<wire::AddressFault> faults;
  detector.append_faults("192.0.2.1", faults);
  ASSERT_EQ(faults.size(), 1U);
  EXPECT_EQ(faults.front().site, "blog");
}

}  // namespace
}  // namespace meridian::probe

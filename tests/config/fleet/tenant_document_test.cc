#include "config/fleet/tenant_document.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

#include "config/schema/site_equality.h"

namespace meridian::config {
namespace {

// The same sites in five spellings.
std::string fleet_in_style(std::size_t style, const std::vector<std::string>& bodies) {
  const bool is_flow = style == 0;
  std::string text =
      is_flow ? "{regions: [{name: eu}], sites: [" : "# remark\nregions: [{name: &region eu}]\nsites:\n";
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    const std::string shield = style == 3 ? "*region" : style < 4 ? "eu" : i == 0 ? "&shared eu" : "*shared";
    const std::string separator = is_flow ? ", " : style == 1 ? "\n  " : "\n    ";
    text.append(is_flow ? (i == 0 ? "{" : ", {") : style == 1 ? "- " : "  - ");
    text.append("hosts: [s").append(std::to_string(i)).append(".test]").append(separator);
    text.append("shield: ").append(shield).append(separator);
    text.append("respond: {body: \"").append(bodies[i]).append(is_flow ? "\"}}" : "\"}\n");
  }
  return is_flow ? text + "]}" : text;
}

TEST(TenantDocument, MergeEqualsAnEditOfTheWholeDocument) {
  const std::vector<std::string> pieces = {"x", " ",    ",",        "]",        ": ",   " #", "\\n", "\\n- ",
                                           "'", "\\\"", " *shared", " &region", "null", "~",  "\\\\"};
  for (unsigned seed = 0; seed < 300; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const auto draw_text = [&] {
      std::string text;
      for (std::size_t count = 1 + random() % 5; count > 0; --count) text += pieces[random() % pieces.size()];
      return text;
    };
    std::vector<std::string> bodies(1 + random() % 4, draw_text() + "private");
    const std::size_t own = random() % bodies.size();
    const std::vector<std::string> names = {std::string("s").append(std::to_string(own)).append(".test")};
    const std::string before = fleet_in_style(random() % 5, bodies);
    bodies[own] = draw_text();
    const std::string after = fleet_in_style(random() % 5, bodies);
    const auto stored = parse_fleet_config(before, "before"), wanted = parse_fleet_config(after, "after");
    ASSERT_TRUE(stored && wanted) << before << after;

    const std::string sent = TenantDocument(after, *wanted, names).extract();
    EXPECT_EQ(sent.find("private"), std::string::npos) << sent;
    const auto merged = TenantDocument(before, *stored, names).merge(sent);
    ASSERT_TRUE(merged) << merged.error().context;
    const auto got = parse_fleet_config(merged->value_or("not merged"), "merged");
    ASSERT_TRUE(got && got->sites.size() == bodies.size()) << sent << merged->value_or("");
    for (std::size_t i = 0; i < bodies.size(); ++i)
      EXPECT_TRUE(is_same_site(got->sites[i], wanted->sites[i])) << sent;
  }
}

TEST(TenantDocument, MergeKeepsTheTextOfOtherSites) {
  const std::string rest = "\n  # remark\n  - {name: b, hosts: [b.test], respond: 204}  # another\n";
  const std::string text = "sites:\n  - {name: a, hosts: [a.test], respond: 204}\n" + rest;
  const TenantDocument tenant(text, *parse_fleet_config(text, "stored"), std::vector<std::string>{"a"});
  EXPECT_EQ(*tenant.merge("sites: [{name: a, hosts: [a.test], respond: 200}]"),
            "sites:\n  - name: a\n    hosts: [a.test]\n    respond: 200\n" + rest);
}

}  // namespace
}  // namespace meridian::config

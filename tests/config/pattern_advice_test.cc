#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "config/warnings.h"

namespace meridian::config {
namespace {

// The keys stand in line 5, from column 11 on.
Warnings warnings_for_guard(const std::string& keys) {
  Warnings warnings;
  const auto loaded = load_fleet_text(
      "sites:\n  - hosts: [shop.test]\n    origins: [ { url: \"http://192.0.2.1\" } ]\n    rules:\n      - "
      "{ " +
          keys + ", require: { network: [10.0.0.0/8] } }\n",
      "f.yaml", warnings);
  if (!loaded) ADD_FAILURE() << loaded.error().context;
  return warnings;
}

TEST(PatternAdvice, ForeignSyntaxLoadsWithAWarningThatHasTheCorrectForm) {
  const std::pair<const char*, const char*> cases[] = {
      {"path: '/admin/.*'", R"(f.yaml:5:17: sites[0].rules[0].path: "/admin/.*" looks like)"},
      {"path: [/a, '/admin.*']", R"(f.yaml:5:22: sites[0].rules[0].path[1]: )"},
      {"path: '/admin/.+$'", R"(write "/admin/*")"},
      {"path: '/(admin|staff)/*'", "write a list"},
      {"path: '/a/*,/b/*'", R"(write ["/a/*", "/b/*"])"},
      {"path: '/a/*|/b/*'", R"(write ["/a/*", "/b/*"])"},
      {"path: '*.{css,js}'", "write a list"},
      {"path: '/user/:id/edit'", R"(write "/user/*/edit")"},
      {"path: '/user/{id}'", R"(write "/user/*")"},
      {"path: '*.shop.test/admin/*'", "when.host"},
      {R"(path: "/admin/*\u00a0")", R"(U+00A0, such as pasted text may bring; write "/admin/*")"},
      {R"(path: "/ad\u200bmin")", R"(write "/admin")"},
      {"when: { header: ['X-Preview: 1'] }", R"(write "X-Preview=1")"},
      {"when: { header: ['X-Preview = 1'] }", R"(write "X-Preview=1")"},
      {"when: { header: [$http_x_preview] }", R"(write "x-preview")"},
      {"when: { header: ['X-A=1,X-B=2'] }", R"(write ["X-A=1", "X-B=2"])"},
      {"when: { header: ['X-*'] }", "list each header"},
      {"when: { header: ['User-Agent=.*bot.*'] }", R"(write "User-Agent=*bot*")"},
      {"when: { cookie: ['a=1; b=2'] }", R"(write ["a=1", "b=2"])"},
      {"when: { cookie: ['!session'] }", "`unless`"},
      {"when: { query: ['?preview'] }", R"(write "preview")"},
      {"when: { query: ['a=1&b=2'] }", R"(write ["a=1", "b=2"])"},
      {"when: { query: ['a%5B%5D'] }", "write it decoded"},
      {"unless: { method: ['GET|HEAD'] }", R"(write ["GET", "HEAD"])"},
      {"unless: { method: [get] }", "capital letters"},
      {"cache: { cookies: { personal: ['wp_.*'] } }", R"(write "wp_*")"},
  };
  for (const auto& [keys, advice] : cases)
    EXPECT_THAT(warnings_for_guard(keys), testing::ElementsAre(testing::HasSubstr(advice))) << keys;
}

TEST(PatternAdvice, CorrectPatternsGetNoWarning) {
  for (const char* const keys :
       {"path: ['/admin/*', '*.php', '/.well-known/*', '*/.*', '/app.*.js', '/.env.*', '*.php/*', "
        "'/~a/c++/*']",
        "path: ['/wiki/Special:*', '/odata/$metadata', '/img/w_1,h_2/*', '/A_(b)', '/a%7Cb', '/index%2E*']",
        R"(path: ["/caf\u00e9/*", "/v1/jobs:run", "/@me", "/a;v=1"])",
        "when: { header: [X-A, 'Accept=text/html, */*', 'Referer=https://a.test/*', "
        "'User-Agent=Mozilla/5.*'] }",
        "when: { cookie: ['wordpress_logged_in_*', 'lang=de', '.AspNetCore.*', 'id=YQ=='] }",
        "when: { query: [preview, 'a.b', 'a b', 'id[]', 'user[role]=a*', $filter, 'og:title', 'ids=1,2'] }",
        "unless: { method: [GET, M-SEARCH] }"})
    EXPECT_THAT(warnings_for_guard(keys), testing::IsEmpty()) << keys;
}

}  // namespace
}  // namespace meridian::config

#include "edge/request/response/redirect.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "lib/http/pattern.h"

namespace meridian::edge {

std::string redirect_location(const Site& site, const http::UrlCacheKey& request) {
  const std::string_view target = request.path();
  const std::string_view path = target.substr(0, target.find('?'));
  std::vector<std::string_view> stars;
  for (const std::string& pattern : site.redirect_paths) {
    if (http::match_pattern_with_captures(pattern, path, stars)) break;
  }
  std::string location;
  std::string_view rest = site.config.redirect->to;
  while (!rest.empty()) {
    const std::size_t open = std::min(rest.find('{'), rest.size());
    location += rest.substr(0, open);
    rest.remove_prefix(open);
    if (rest.empty()) break;
    // Extract the placeholder's name. Configuration validation guarantees that the brace is closed and the
    // name is known.
    const std::string_view name = rest.substr(1, rest.find('}') - 1);
    rest.remove_prefix(name.size() + 2);
    if (name == "scheme") {
      location += request.scheme();
    } else if (name == "host") {
      location += request.authority();
    } else if (name == "path") {
      location += path;
    } else if (name == "query") {
      location += target.substr(path.size());
    } else if (const auto star = static_cast<std::size_t>(name[0] - '1'); star < stars.size()) {
      location += stars[star];
    }
  }
  // Prevent an open redirect: a leading "//" would name another host, chosen by the author of the link.
  if (location.starts_with("//"))
    location.erase(0, std::min(location.find_first_not_of('/'), location.size()) - 1);
  return location;
}

}  // namespace meridian::edge

#include "edge/request/esi/esi_target.h"

#include <algorithm>

namespace meridian::edge {
namespace {

// RFC 3986 section 5.2.4. `target` begins with "/".
void copy_without_dot_segments(std::string_view target, std::string& to) {
  const std::string_view path = target.substr(0, target.find('?'));
  to.clear();
  for (std::size_t begin = 0, end = 0; begin < path.size(); begin = end) {
    end = std::min(path.find('/', begin + 1), path.size());
    const std::string_view segment = path.substr(begin, end - begin);
    if (segment == "/.." && !to.empty()) to.resize(to.rfind('/'));
    if (segment != "/." && segment != "/..")
      to.append(segment);
    else if (end == path.size())
      to += '/';
  }
  to.append(target.substr(path.size()));
}

}  // namespace

std::string_view EsiTargetResolver::resolve(const http::RequestHead& page, std::string_view reference) {
  if (reference.empty() || !http::resolve_uri_reference(page, reference, uri_)) return {};
  if (uri_.authority != page.authority &&
      !(http::extract_host(uri_.authority, host_) && http::extract_host(page.authority, page_host_) &&
        host_ == page_host_))
    return {};
  if (uri_.path.find("/.") == std::string::npos) return uri_.path;
  copy_without_dot_segments(uri_.path, target_);
  return target_;
}

}  // namespace meridian::edge

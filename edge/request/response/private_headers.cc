#include "edge/request/response/private_headers.h"

#include <algorithm>

#include "config/rules/header_edits.h"
#include "lib/http/caching/chain_policy.h"

namespace meridian::edge {

namespace {

void append_browser_directives(std::string_view value, std::string& to) {
  http::for_each_list_member(value, [&](std::string_view directive) {
    const std::string_view name = directive.substr(0, directive.find('='));
    if (!http::equals_ignoring_case(name, "public") && !http::equals_ignoring_case(name, "private") &&
        !http::equals_ignoring_case(name, "s-maxage"))
      to.append(", ").append(directive);
    return true;
  });
}

}  // namespace

// Each Cache-Control line gets a `private` of its own: some caches read only one of them.
void make_headers_private(std::string_view block, std::string& to) {
  constexpr std::string_view kName = "Cache-Control";
  constexpr std::string_view kPrivate = "Cache-Control: private";
  to.clear();
  bool is_marked = false;
  std::size_t kept = 0;  // offset of the first line not yet copied or skipped
  for (std::size_t line = 0, next = 0; line < block.size(); line = next) {
    next = std::min(block.find('\n', line), block.size() - 1) + 1;
    const std::string_view name = block.substr(line, block.find(':', line) - line);
    const bool is_control = name.size() == kName.size() && http::equals_ignoring_case(name, kName);
    if (!is_control && !http::is_for_shared_caches(name)) continue;
    to.append(block.substr(kept, line - kept));
    kept = next;
    if (!is_control) continue;
    is_marked = true;
    const std::size_t value = line + name.size() + 1;
    append_browser_directives(block.substr(value, next - 2 - value), to.append(kPrivate));
    to.append("\r\n");
  }
  to.append(block.substr(kept));
  if (!is_marked) to.append(kPrivate).append("\r\n");
}

void forbid_caching(std::string& block) {
  std::string lines;
  config::for_each_header_line(block, [&](std::string_view name, std::string_view line) {
    constexpr http::FieldIdSet kOfCaches = {http::FieldId::kCacheControl, http::FieldId::kCdnCacheControl,
                                            http::FieldId::kExpires, http::FieldId::kSurrogateControl};
    if (!kOfCaches.has(http::field_id(name))) lines.append(line);
  });
  http::append_field(lines, "Cache-Control", "no-store");
  block = std::move(lines);
}

}  // namespace meridian::edge

#include "control-plane/dns/admin_page.h"

#include <string_view>

namespace meridian::name_server {

http::BufferedResponse handle_admin_request(const http::RequestHead& head, const std::string& why_unready) {
  if (head.method != http::Method::kGet && head.method != http::Method::kHead)
    return http::make_405_response({.text = "Only GET and HEAD are allowed.\n"}, "GET, HEAD");
  const std::string_view path = head.path.substr(0, head.path.find('?'));
  if (path == "/metrics") return {.is_metrics = true};
  if (path == "/healthz") return {.text = "ok\n"};
  if (path == "/readyz" && !why_unready.empty()) return {.status = 503, .text = why_unready + "\n"};
  if (path == "/readyz") return {.text = "ready\n"};
  return {.status = 404, .text = "Unknown path. This listener answers /healthz, /readyz and /metrics.\n"};
}

}  // namespace meridian::name_server

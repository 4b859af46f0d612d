#include "edge/request/admission/region_redirect.h"

#include <string>
#include <string_view>

#include "edge/control/control_thread.h"
#include "edge/request/admission/other_region.h"
#include "lib/http/cache_control.h"

namespace meridian::edge {
namespace {

// Browsers let scripts, fonts and the like have the answer of another host only if that says so (CORS).
bool is_for_a_page_alone(const http::FieldList& fields) {
  const http::Field* const mode = fields.find("Sec-Fetch-Mode");
  return !fields.has(http::FieldId::kOrigin) &&
         (mode == nullptr || mode->value == "navigate" || mode->value == "no-cors");
}

}  // namespace

bool RegionRedirect::arrive() {
  if (facts_.site_index != SiteTable::kRegionHost) return false;
  facts_.set_authority(facts_.view->table->region_hosts().own_authority(caller_.authority()));
  facts_.site_index = context_.sites().find(caller_.authority(), *facts_.view);
  facts_.is_in_region = true;
  context_.sheet().add(stats::kRegionRedirects, stats::RegionRedirect::kArrived);
  return facts_.site_index < SiteTable::kRegionHost;
}

// Whatever else comes is no client that would follow, or one that would not get the same there.
bool RegionRedirect::can_be_sent() const {
  constexpr http::FieldSet kOfOthers = {http::FieldId::kCdnLoop, http::FieldId::kMeridianHop,
                                        http::FieldId::kUpgrade};
  const http::RequestHead& head = facts_.head();
  return !facts_.is_in_region && facts_.fulfilled == nullptr &&
         (head.method == http::Method::kGet || head.method == http::Method::kHead) &&
         head.version != http::Version::kHttp10 && !facts_.exchange->has_request_body() &&
         head.path.starts_with('/') && !head.fields.present().intersects(kOfOthers) &&
         is_for_a_page_alone(head.fields) && !facts_.may_be_personal() &&
         !http::request_directives(head.fields).only_if_cached;
}

bool RegionRedirect::applies() {
  // An edge that is cut off would not hear that a region has died.
  const SteeredRegions* const regions = context_.regions();
  if (regions == nullptr || context_.control() == nullptr || !context_.control()->is_following() ||
      !can_be_sent())
    return false;
  const SocketAddress client = caller_.client();
  const SiteTable& table = *facts_.view->table;
  const geo::AreaId area = context_.places().area(client);
  const std::string_view region =
      other_region(*regions, table.config(), facts_.site->config, {client, caller_.place(), area});
  if (region.empty()) return false;
  const std::string authority = table.region_hosts().authority_in(region, caller_.authority());
  if (authority.empty()) return false;
  facts_.region_url.assign(caller_.scheme()).append("://").append(authority).append(facts_.head().path);
  return true;
}

}  // namespace meridian::edge

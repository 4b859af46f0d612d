#include "edge/request/forward/early_hints.h"

#include <string_view>
#include <utility>
#include <vector>

#include "edge/request/response/header_edits.h"
#include "lib/base/hash.h"
#include "lib/http/cookies.h"
#include "lib/http/hop_by_hop.h"
#include "lib/http/link.h"

namespace meridian::edge {
namespace {

constexpr int kEarlyHintsStatus = 103;

// One machine has many addresses of an IPv6 network.
std::uint64_t visitor_at(const SocketAddress& client) {
  if (!client.valid()) return 0;
  return hash_bytes(Cidr::around(client, client.family() == AF_INET ? 32 : 64).first().ip());
}

}  // namespace

bool EarlyHints::is_navigation() const {
  const http::Field* const mode = facts_.head().fields.find("Sec-Fetch-Mode");
  return mode != nullptr && mode->value == "navigate";
}

// Browsers act on hints for nothing else, and only browsers are sure to wait for the final response.
bool EarlyHints::is_among(config::HintClients clients) const {
  if (clients != config::HintClients::kBrowsers) return clients == config::HintClients::kAll;
  return facts_.head().version == http::Version::kHttp2 && is_navigation();
}

// Of another edge's request, that edge makes the hints.
bool EarlyHints::asks_for_page() const {
  return facts_.head().method == http::Method::kGet && caller_.edge() == nullptr &&
         !facts_.exchange->has_request_body() && facts_.bypass != http::MissReason::kUpgrade;
}

// The target counts as the client wrote it: a parameter that the key leaves out may select personal links.
bool EarlyHints::name_page(HintLearner::Visit& to) {
  const std::string_view target = facts_.head().path;
  // A request that bypasses the cache has no key.
  http::TargetKey key;
  if (!target.starts_with('/') || http::make_key(caller_.scheme(), caller_.authority(), target,
                                                 facts_.use().uri_policy, key) != http::UriError::kNone)
    return false;
  const Site& site = *facts_.site;
  to.name.assign(key.text, 0, key.path_begin).append(target).append("\n").append(std::to_string(site.id));
  to.name.append("\n").append(site.rule_choice).append("\n").append(site.selector.value_or(""));
  to.key = std::move(key.text);
  return true;
}

std::optional<HintLearner::Visit> EarlyHints::visit() {
  const config::HintClients clients = facts_.site->config.early_hints.make;
  if (clients == config::HintClients::kNone ||
      (clients == config::HintClients::kBrowsers && !is_navigation()) || !asks_for_page())
    return std::nullopt;
  HintLearner::Visit visit;
  if (!name_page(visit)) return std::nullopt;
  visit.visitor = visitor_at(caller_.client());
  // A request that bypasses the cache takes all its cookies to the origin, also those that the cache ignores.
  const http::FieldList& fields = facts_.head().fields;
  const bool is_known =
      facts_.bypasses_cache() ? http::may_be_personal(fields, {}) : facts_.may_be_personal();
  const TlsInfo* const tls = facts_.exchange->tls();
  const bool shows_certificate =
      tls != nullptr && (tls->client_verified || (tls->shown != nullptr && tls->shown->exists()));
  visit.is_stranger = !is_known && !facts_.is_identified && !http::has_token(fields) && !shows_certificate;
  return visit;
}

// The site's own Link takes the place of the origin's, here as in the response.
void EarlyHints::append_known(std::string& block) {
  for (const config::HeaderValue& edit : facts_.site->config.response_headers) {
    if (!http::equals_ignoring_case(edit.name, "Link")) continue;
    std::vector<std::string_view> links;
    http::find_hint_links(edit.value, links);
    for (const std::string_view link : links) http::append_field(block, "Link", link);
    return;
  }
  HintLearner::Visit page;
  if (!name_page(page)) return;
  if (const auto hints = find_hints(context_, *facts_.site, page.name)) {
    for (const std::string& link : hints->for_anyone) http::append_field(block, "Link", link);
  }
}

void EarlyHints::send_known() {
  if (std::exchange(has_looked_, true) || outcome_.has_response()) return;
  if (!is_among(facts_.site->config.early_hints.make) || !asks_for_page()) return;
  if (facts_.head().version == http::Version::kHttp10) return;
  std::string block;
  append_known(block);
  if (block.empty()) return;
  context_.sheet().add(stats::kEarlyHints, stats::HintSource::kEdge);
  facts_.exchange->send_informational(kEarlyHintsStatus, block);
}

void EarlyHints::pass_on(const http::ResponseHead& interim) {
  if (outcome_.has_response() || facts_.head().version == http::Version::kHttp10) return;
  std::string block;
  {
    http::FieldWriter to(block, http::bytes_of_lines(interim.fields));
    // An interim response has no length (RFC 9110 section 8.6); clients of HTTP/2 reset the stream for one.
    const auto is_hidden = [this](const http::Field& field) {
      return field.id == http::FieldId::kContentLength || facts_.use().hidden_fields.has(field);
    };
    http::write_passing(interim.fields, is_hidden, to);
  }
  // The edge that the client has asked decides.
  if (interim.status == kEarlyHintsStatus && caller_.edge() == nullptr) {
    const config::SiteConfig& site = facts_.site->config;
    if (!is_among(site.early_hints.pass)) return;
    context_.sheet().add(stats::kEarlyHints, stats::HintSource::kOrigin);
    std::string edited;
    append_unedited(block, site.response_headers, interim.status, edited);
    block = std::move(edited);
  }
  facts_.exchange->send_informational(interim.status, block);
}

}  // namespace meridian::edge

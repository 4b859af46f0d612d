#include "edge/request/esi/esi_headers.h"

#include <algorithm>

#include "edge/encodings/digest_fields.h"
#include "edge/request/response/private_headers.h"
#include "lib/http/cache_control.h"
#include "lib/http/date.h"

namespace meridian::edge {
namespace {

bool has_media_type_prefix(std::string_view type, std::string_view prefix) {
  return http::equals_ignoring_case(type.substr(0, prefix.size()), prefix);
}

bool is_marked_for_esi(const http::FieldList& response) {
  return response.has(http::FieldId::kSurrogateControl) &&
         std::ranges::any_of(response, [](const http::Field& field) {
           return field.id == http::FieldId::kSurrogateControl &&
                  field.value.find("ESI/1.0") != std::string_view::npos;
         });
}

}  // namespace

EsiLikelihood classify_for_esi(const http::FieldList& response) {
  const std::string_view type = response.value(http::FieldId::kContentType);
  if (has_media_type_prefix(type, "text/event-stream")) return EsiLikelihood::kNone;
  if (is_marked_for_esi(response)) return EsiLikelihood::kPage;
  const bool is_html =
      has_media_type_prefix(type, "text/html") || has_media_type_prefix(type, "application/xhtml+xml");
  if (!is_html && !has_media_type_prefix(type, "text/")) return EsiLikelihood::kNone;
  const http::Field* const buffering = response.find("X-Accel-Buffering");
  if (buffering != nullptr && http::equals_ignoring_case(buffering->value, "no")) return EsiLikelihood::kNone;
  return is_html ? EsiLikelihood::kPage : EsiLikelihood::kText;
}

void EsiCachePolicy::add_response(const http::FieldList& response, std::int64_t age_s, std::int64_t now_s) {
  http::CacheControl control;
  for (const http::Field& field : response) {
    if (field.id == http::FieldId::kCacheControl) http::parse_cache_control(field.value, control);
    if (field.id == http::FieldId::kVary) add_vary(field.value);
  }
  std::int64_t browser_s = 0;
  if (control.max_age_s)
    browser_s = *control.max_age_s - age_s;
  else if (response.has(http::FieldId::kExpires))
    browser_s = http::parse_http_date(response.value(http::FieldId::kExpires), now_s).value_or(now_s) - now_s;
  std::int64_t shared_s = control.s_maxage_s ? *control.s_maxage_s - age_s : browser_s;
  if (control.no_cache) browser_s = shared_s = 0;
  if (response.has(http::FieldId::kCdnCacheControl)) {
    if (const auto cdn =
            http::parse_targeted_cache_control(response.value(http::FieldId::kCdnCacheControl))) {
      is_private_ = is_private_ || cdn->is_private || cdn->no_store;
      shared_s = std::min(shared_s, cdn->no_cache ? 0 : cdn->max_age_s.value_or(0) - age_s);
    }
  }
  browser_ttl_s_ = std::clamp<std::int64_t>(browser_s, 0, browser_ttl_s_);
  shared_ttl_s_ = std::clamp<std::int64_t>(shared_s, 0, shared_ttl_s_);
  is_no_store_ = is_no_store_ || control.no_store;
  is_private_ = is_private_ || control.is_private || control.no_store || !control.private_fields.empty() ||
                response.has(http::FieldId::kSetCookie);
  must_revalidate_ =
      must_revalidate_ || control.must_revalidate || control.proxy_revalidate || control.no_cache;
  forbids_transform_ = forbids_transform_ || control.no_transform;
}

void EsiCachePolicy::add_policy(const EsiCachePolicy& other) {
  browser_ttl_s_ = std::min(browser_ttl_s_, other.browser_ttl_s_);
  shared_ttl_s_ = std::min(shared_ttl_s_, other.shared_ttl_s_);
  is_private_ = is_private_ || other.is_private_;
  is_no_store_ = is_no_store_ || other.is_no_store_;
  must_revalidate_ = must_revalidate_ || other.must_revalidate_;
  forbids_transform_ = forbids_transform_ || other.forbids_transform_;
  if (!other.vary_.empty()) add_vary(other.vary_);
}

// Omits Accept-Encoding, because the parts are decompressed.
void EsiCachePolicy::add_vary(std::string_view names) {
  http::for_each_list_member(names, [this](std::string_view name) {
    if (!http::equals_ignoring_case(name, "Accept-Encoding") && !http::list_contains(vary_, name))
      vary_.append(vary_.empty() ? "" : ", ").append(name);
    return true;
  });
}

void EsiCachePolicy::append_header_lines(std::string& to) const {
  to.append(is_private_ ? "Cache-Control: private, " : "Cache-Control: ");
  if (is_no_store_)
    to.append("no-store");
  else
    to.append("max-age=").append(std::to_string(browser_ttl_s_));
  if (!is_private_ && shared_ttl_s_ != browser_ttl_s_)
    to.append(", s-maxage=").append(std::to_string(shared_ttl_s_));
  if (must_revalidate_) to.append(", must-revalidate");
  if (forbids_transform_) to.append(", no-transform");
  to.append("\r\n");
  if (!vary_.empty()) http::append_field(to, "Vary", http::list_contains(vary_, "*") ? "*" : vary_);
}

void EsiCachePolicy::reset() {
  browser_ttl_s_ = shared_ttl_s_ = INT64_MAX;
  is_private_ = is_no_store_ = must_revalidate_ = forbids_transform_ = false;
  vary_.clear();
}

void append_esi_page_headers(const http::FieldList& template_headers, const EsiCachePolicy& policy,
                             std::string_view date, std::string& to) {
  using enum http::FieldId;
  constexpr http::FieldIdSet kReplaced = {kDate, kCacheControl, kExpires,      kVary,           kAge,
                                          kEtag, kLastModified, kAcceptRanges, kContentEncoding};
  http::append_field(to, "Date", date);
  for (const http::Field& field : template_headers) {
    if (!kReplaced.has(field.id) && !is_for_shared_caches(field.name) && !is_digest_field(field))
      http::append_field(to, field.name, field.value);
  }
  policy.append_header_lines(to);
}

}  // namespace meridian::edge

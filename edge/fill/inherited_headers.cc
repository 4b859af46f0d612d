#include "edge/fill/inherited_headers.h"

#include <algorithm>
#include <utility>

#include "edge/sites/tag_fields.h"
#include "lib/http/cache_control.h"
#include "lib/http/cookies.h"
#include "lib/http/date.h"
#include "lib/http/freshness.h"

namespace meridian::edge {
namespace {

constexpr http::FieldIdSet kCacheDirectiveFields = {
    http::FieldId::kCacheControl, http::FieldId::kCdnCacheControl, http::FieldId::kMeridianCacheControl,
    http::FieldId::kSurrogateControl, http::FieldId::kExpires};

// Returns the lifetime that the response states, less its age: 0 for `no-cache`, and nullopt if it states
// none.
std::optional<std::int64_t> stated_remaining_lifetime_s(const http::FieldList& response, std::int64_t now_s) {
  const http::CacheControl control = http::parse_response_directives(response).cache_control;
  if (control.no_cache) return 0;
  if (control.has_explicit_lifetime()) {
    const std::int64_t age_s = http::corrected_initial_age(response, now_s, 0);
    return std::max<std::int64_t>(control.s_maxage_s.value_or(control.max_age_s.value_or(0)) - age_s, 0);
  }
  if (!response.has(http::FieldId::kExpires)) return std::nullopt;
  const std::int64_t expires_s =
      http::parse_http_date(response.value(http::FieldId::kExpires), now_s).value_or(0);
  return std::max<std::int64_t>(expires_s - now_s, 0);
}

}  // namespace

void InheritedHeaders::add_discarded(const http::FieldList& response) {
  constexpr http::FieldIdSet kKept = {http::FieldId::kVary, http::FieldId::kSurrogateKey,
                                      http::FieldId::kCacheTag};
  for (const http::Field& field : response) {
    if (kKept.has(field.id) || is_further_tag_field(field, cache_.tag_headers))
      http::append_field(lines_, field.name, field.value);
  }
}

void InheritedHeaders::add_cookies(const http::FieldList& response) {
  for (const http::Field& field : response) {
    if (field.id == http::FieldId::kSetCookie && !is_foreign_)
      http::append_field(lines_, field.name, field.value);
  }
}

void InheritedHeaders::replace_directives(std::string_view cache_control) {
  http::append_field(directives_.emplace(), "Cache-Control", cache_control);
}

void InheritedHeaders::add_file_reference(const http::FieldList& response) {
  add_discarded(response);
  add_cookies(response);
  if (std::exchange(names_file_, true)) return;
  std::string directives;
  for (const http::Field& field : response) {
    if (kCacheDirectiveFields.has(field.id)) http::append_field(directives, field.name, field.value);
    if (field.id == http::FieldId::kContentType ||
        http::equals_ignoring_case(field.name, "Content-Disposition"))
      http::append_field(file_lines_, field.name, field.value);
  }
  // An earlier redirect may have made the result private.
  if (!directives_) directives_ = std::move(directives);
}

void InheritedHeaders::add_redirect(const http::FieldList& response, const http::FieldList& request,
                                    std::int64_t now_s) {
  add_discarded(response);
  add_cookies(response);
  // The app that has named a file decides about caching, wherever the file is.
  if (names_file_) return;
  const http::CacheControl control = http::parse_response_directives(response).cache_control;
  const std::optional<std::int64_t> lifetime_s = stated_remaining_lifetime_s(response, now_s);
  if (lifetime_s) max_lifetime_s_ = std::min(max_lifetime_s_.value_or(*lifetime_s), *lifetime_s);
  const bool is_for_all = lifetime_s.value_or(0) > 0 && (control.is_public || control.s_maxage_s ||
                                                         !request.has(http::FieldId::kAuthorization));
  const bool is_personal =
      http::may_be_personalized(request, cache_.cookies.ignore) || http::has_credential_like_header(request);
  if (control.is_private || control.no_store || response.has(http::FieldId::kSetCookie) ||
      (is_personal && !is_for_all)) {
    replace_directives(control.no_store ? "no-store" : "private");
  } else if (!is_for_all && !cache_.shares_private) {
    http::append_field(lines_, "Vary", "Authorization, Cookie");
  }
}

// Never gives a lifetime to a response that has none, or that is private.
void InheritedHeaders::limit_lifetime(const http::FieldList& response, std::int64_t now_s) {
  const http::CacheControl control = http::parse_response_directives(response).cache_control;
  if (!max_lifetime_s_ || control.is_private || control.no_store) return;
  if (*max_lifetime_s_ == 0) return replace_directives("no-cache");
  if (stated_remaining_lifetime_s(response, now_s).value_or(0) <= *max_lifetime_s_) return;
  const std::int64_t max_age_s = *max_lifetime_s_ + http::corrected_initial_age(response, now_s, 0);
  replace_directives(std::string(control.is_public ? "public, max-age=" : "max-age=") +
                     std::to_string(max_age_s));
}

void InheritedHeaders::apply_to(http::ResponseHead& response, std::int64_t now_s) {
  http::FieldList& fields = response.fields;
  if (names_file_ && response.status >= 400) {
    forbid_storing();
    file_lines_.clear();
  }
  if (!directives_) limit_lifetime(fields, now_s);
  http::FieldList inherited;
  http::parse_header_block(file_lines_, inherited);
  fields.keep_if([&](const http::Field& field) {
    return !(directives_ && kCacheDirectiveFields.has(field.id)) &&
           !(is_foreign_ && field.id == http::FieldId::kSetCookie) && inherited.find(field.name) == nullptr;
  });
  inherited.clear();
  http::parse_header_block(lines_.append(file_lines_).append(directives_.value_or("")), inherited);
  for (const http::Field& field : inherited) {
    const http::Field* const own = fields.find(field.name);
    if (own == nullptr || own->value != field.value) fields.add(field.id, field.name, field.value);
  }
}

}  // namespace meridian::edge

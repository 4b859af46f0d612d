#include "edge/fill/inherited_headers.h"

#include "edge/sites/tag_fields.h"
#include "lib/http/cache_control.h"
#include "lib/http/cookies.h"

namespace meridian::edge {
namespace {

constexpr http::FieldIdSet kCacheDirectiveFields = {
    http::FieldId::kCacheControl, http::FieldId::kCdnCacheControl, http::FieldId::kMeridianCacheControl,
    http::FieldId::kSurrogateControl, http::FieldId::kExpires};

bool is_content_disposition(const http::Field& field) {
  return http::equals_ignoring_case(field.name, "Content-Disposition");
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

void InheritedHeaders::add_file_reference(const http::FieldList& response) {
  add_discarded(response);
  replaced_.add(kCacheDirectiveFields);
  for (const http::Field& field : response) {
    const bool is_disposition = is_content_disposition(field);
    const bool is_type = field.id == http::FieldId::kContentType && !replaced_.has(field.id);
    if (is_type) replaced_.add(field.id);
    replaces_disposition_ = replaces_disposition_ || is_disposition;
    if (is_type || is_disposition || field.id == http::FieldId::kSetCookie ||
        kCacheDirectiveFields.has(field.id))
      http::append_field(lines_, field.name, field.value);
  }
}

void InheritedHeaders::add_redirect(const http::FieldList& response, const http::FieldList& request) {
  add_discarded(response);
  // A blob store's cookies are not for the site's host.
  replaced_.add(http::FieldId::kSetCookie);
  const http::CacheControl control = http::parse_response_directives(response).cache_control;
  const bool is_for_all =
      !control.no_cache && control.s_maxage_s.value_or(control.max_age_s.value_or(0)) > 0 &&
      (control.is_public || control.s_maxage_s || !request.has(http::FieldId::kAuthorization));
  const bool is_personal =
      http::may_be_personalized(request, cache_.cookies.ignore) || http::has_credential_like_header(request);
  if (control.is_private || control.no_store || response.has(http::FieldId::kSetCookie) ||
      (is_personal && !is_for_all)) {
    replaced_.add(kCacheDirectiveFields);
    http::append_field(lines_, "Cache-Control", control.no_store ? "no-store" : "private");
  } else if (!is_for_all && !cache_.shares_private) {
    http::append_field(lines_, "Vary", "Authorization, Cookie");
  }
}

void InheritedHeaders::apply_to(http::FieldList& response) const {
  if (lines_.empty() && !replaced_.intersects(response.present_ids())) return;
  response.keep_if([this](const http::Field& field) {
    return !replaced_.has(field.id) && !(replaces_disposition_ && is_content_disposition(field));
  });
  http::FieldList inherited;
  http::parse_header_block(lines_, inherited);
  for (const http::Field& field : inherited) {
    const http::Field* const own = response.find(field.name);
    if (own == nullptr || own->value != field.value) response.add(field.id, field.name, field.value);
  }
}

}  // namespace meridian::edge

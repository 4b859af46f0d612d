#include "lib/http/merge.h"

#include <optional>

#include "lib/http/date.h"
#include "lib/http/hop_by_hop.h"

namespace meridian::http {
namespace {

bool has_name(const FieldList& fields, const Field& field) {
  return field.id != FieldId::kOther ? fields.has(field.id) : fields.find(field.name) != nullptr;
}

bool same_date(std::string_view a, std::string_view b, std::int64_t now_s) {
  const std::optional<std::int64_t> left = parse_http_date(a, now_s);
  return a == b || (left && left == parse_http_date(b, now_s));
}

}  // namespace

bool is_preserved_on_revalidation(FieldId id) {
  return id == FieldId::kContentLength || id == FieldId::kContentEncoding || id == FieldId::kContentRange ||
         id == FieldId::kAge;
}

void merge_updated_headers(const FieldList& stored, const FieldList& update,
                           std::span<const std::string> strip, std::string& block) {
  const ConnectionOptions options(update);
  const auto taken = [&](const Field& field) {
    return !is_preserved_on_revalidation(field.id) && !is_hop_by_hop(field.id) &&
           !options.is_field_listed(field) && !is_field_name_in(field, strip);
  };
  for (const Field& field : stored) {
    const bool replaced = has_name(update, field) && taken(field);
    if (!replaced && !is_field_name_in(field, strip)) append_field(block, field.name, field.value);
  }
  for (const Field& field : update) {
    if (taken(field)) append_field(block, field.name, field.value);
  }
}

bool is_304_for_stored_response(const FieldList& not_modified, const Validators& stored, bool only_candidate,
                                std::int64_t now_s) {
  if (not_modified.has(FieldId::kEtag)) {
    const std::string_view etag = not_modified.value(FieldId::kEtag);
    const std::optional<EntityTag> theirs = parse_etag(etag);
    const std::optional<EntityTag> ours = parse_etag(stored.etag);
    if (!theirs || !ours) return etag == stored.etag;
    return theirs->weak ? is_weak_match(*theirs, *ours) : is_strong_match(*theirs, *ours);
  }
  if (not_modified.has(FieldId::kLastModified)) {
    return same_date(not_modified.value(FieldId::kLastModified), stored.last_modified, now_s);
  }
  return only_candidate;
}

HeadResponseEffect evaluate_head_response(const ResponseHead& head_response, const Validators& stored,
                                          std::uint64_t stored_length) {
  if (head_response.status != 200 || stored.status != 200) return HeadResponseEffect::kNone;
  const FieldList& fields = head_response.fields;
  const auto differs = [&](FieldId id, std::string_view own) {
    return fields.has(id) && fields.value(id) != own;
  };
  if (differs(FieldId::kEtag, stored.etag) || differs(FieldId::kLastModified, stored.last_modified) ||
      differs(FieldId::kContentLength, std::to_string(stored_length))) {
    return HeadResponseEffect::kInvalidate;
  }
  return HeadResponseEffect::kUpdate;
}

}  // namespace meridian::http

#include "lib/base/check.h"
#include "lib/coding/cross_site.h"
#include "lib/coding/dictionary_fields.h"
#include "lib/coding/variant_etag.h"
#include "lib/http/etag.h"

// Input: the field lines of a request, and an ETag among them that stands for the origin's.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace coding = meridian::coding;
  namespace http = meridian::http;
  http::FieldList fields;
  http::parse_header_block(std::string_view(reinterpret_cast<const char*>(data), size), fields);
  const coding::AcceptedCodings accepted(fields);
  CHECK(accepted.accepts(accepted.preferred_by_size()) && accepted.accepts(accepted.preferred_by_speed()));
  (void)coding::is_compressible_type(fields.value(http::FieldId::kContentType));
  (void)coding::is_cross_site_subrequest(fields, "a.test");
  if (const auto offered = coding::parse_offered_dictionary(fields)) CHECK(offered->target.starts_with('/'));

  const std::string_view etag = fields.value(http::FieldId::kEtag);
  const std::string_view list = fields.value(http::FieldId::kIfNoneMatch);
  (void)coding::find_matching_variant_etag(list, etag, accepted, accepted.preferred_by_size());
  std::string form, back;
  coding::append_variant_etag(etag, coding::Coding::kBrotli, size, form);
  coding::append_origin_etags(form, back);
  CHECK(!http::parse_etag(etag) || back == etag);
  coding::append_origin_etags(list, back);
  return 0;
}

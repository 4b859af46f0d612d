#include "edge/fill/origin_request_fields.h"

#include "edge/encodings/origin_coding.h"
#include "lib/coding/cross_site.h"
#include "lib/http/cookies.h"
#include "lib/http/request_signature.h"
#include "lib/http/vary.h"

namespace meridian::edge {
namespace {

// Returns true if the origin is asked for an uncompressed body, whatever the client accepts.
bool wants_uncompressed_body(const FetchContext& scope, const ClientRequest& request) {
  const Site& site = scope.site();
  if (!site.is_compression_enabled || request.is_signed || scope.plan.forwards_accept_encoding) return false;
  if (scope.plan.validate) return is_fetched_uncompressed(site.config, scope.plan.target());
  // The origin may compress a response that bypasses the cache, unless its size could reveal a secret
  // (BREACH).
  const http::FieldList& fields = request.head->fields;
  const bool is_identified = site.access || request.pinned || !request.identity_lines.empty() ||
                             http::may_be_personalized(fields, {});
  return is_identified && coding::is_cross_site_subrequest(fields, request.authority);
}

}  // namespace

bool append_accept_encoding(const FetchContext& scope, const ClientRequest& request, bool to_edge,
                            std::string& lines) {
  const config::SiteConfig& site = scope.site().config;
  if (!to_edge && overrides_accept_encoding(site)) return true;
  if (!to_edge && wants_uncompressed_body(scope, request)) {
    http::append_field(lines, "Accept-Encoding", "identity");
    return true;
  }
  const http::FieldList& fields = request.head->fields;
  // With `esi`, the origin must not choose a coding that the edge cannot decompress.
  if (!(scope.plan.validate || (site.esi && !request.is_signed)) || !site.cache.normalise_accept_encoding ||
      !fields.has(http::FieldId::kAcceptEncoding))
    return false;
  std::string joined;
  std::string reduced;
  http::normalize_accept_encoding(fields.combined_value(http::FieldId::kAcceptEncoding, joined),
                                  scope.site_state().vary_policy, reduced);
  http::append_field(lines, "Accept-Encoding", reduced);
  return true;
}

// Without `compress` the conditions of GET and HEAD stay, because they may name the variants of another
// edge that serves as the origin.
bool needs_origin_etags(const FetchContext& scope, const ClientRequest& request) {
  return !request.is_signed &&
         (scope.site().is_compression_enabled || !http::is_safe_method(request.head->method)) &&
         may_have_variant_etags(request.head->fields);
}

bool is_signed_header(const ClientRequest& request, std::string_view name) {
  return request.is_signed && http::is_header_signed(*request.head, name);
}

void append_signed_headers(const ClientRequest& request, std::string_view request_id_header,
                           std::string& lines) {
  const http::RequestHead& head = *request.head;
  const auto append = [&](std::string_view name) {
    const http::Field* const field = head.fields.find(name);
    if (field != nullptr && is_signed_header(request, name)) http::append_field(lines, name, field->value);
  };
  append("Expect");
  append("X-Request-ID");
  if (http::field_id(request_id_header) != http::FieldId::kXRequestId) append(request_id_header);
  // The upstream connection writes Content-Length for a body, and for these methods.
  if (!request.has_body && head.method != http::Method::kPost && head.method != http::Method::kPut &&
      head.method != http::Method::kPatch)
    append("Content-Length");
}

}  // namespace meridian::edge

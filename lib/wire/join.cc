#include "lib/wire/join.h"

#include <algorithm>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/report.h"

namespace meridian::wire {
namespace {

constexpr std::string_view kBegin = "mjt1:";
constexpr std::size_t kSecretDigits = 48;
constexpr std::size_t kFingerprintDigits = 64;
constexpr std::size_t kMaxTokenBytes = 256;
constexpr std::size_t kMaxRequestBytes = 8 * 1024;
constexpr std::size_t kMaxCertificatesBytes = 64 * 1024;

bool is_hex_of(std::size_t digits, std::string_view text) { return text.size() == digits && is_hex(text); }

// Removes the text up to and including the next colon from `rest`, and returns it without the colon.
std::string_view next_part(std::string_view& rest) {
  const std::string_view part = rest.substr(0, rest.find(':'));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

}  // namespace

std::string serialize(const ParsedJoinToken& token) {
  return std::string(kBegin) + token.edge + ":" + token.secret + ":" +
         (token.fingerprint.empty() ? "-" : token.fingerprint);
}

Result<ParsedJoinToken> parse_join_token(std::string_view text) {
  const auto wrong = [] {
    return fail(ErrorCode::kInvalid, ErrorSource::kClient,
                "this is not a join token; expected mjt1:EDGE:SECRET:FINGERPRINT");
  };
  if (text.size() > kMaxTokenBytes || !text.starts_with(kBegin) ||
      std::count(text.begin(), text.end(), ':') != 3)
    return wrong();
  std::string_view rest = text.substr(kBegin.size());
  ParsedJoinToken token;
  token.edge = next_part(rest);
  token.secret = next_part(rest);
  if (rest != "-") token.fingerprint = rest;
  const bool is_valid = is_edge_name(token.edge) && is_hex_of(kSecretDigits, token.secret) &&
                        (rest == "-" || is_hex_of(kFingerprintDigits, rest));
  if (!is_valid) return wrong();
  return token;
}

std::string serialize(const JoinRequest& request) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object();
  if (!request.token.empty()) writer.key("token").string(request.token);
  writer.key("request").string(request.request).end_object();
  return text;
}

Result<JoinRequest> parse_join_request(std::string_view body, bool has_token) {
  JsonLimits limits;
  limits.bytes = 2 * kMaxRequestBytes;
  limits.values = 16;
  const Result<Json> json = Json::parse(body, limits);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  JoinRequest request;
  if (has_token) request.token = fields.read_string("token", 1, kMaxTokenBytes);
  request.request = fields.read_string("request", 1, kMaxRequestBytes);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

std::string serialize(const JoinResponse& response) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("edge").string(response.edge).key("region").string(response.region);
  writer.key("certificate").string(response.certificate).key("authority").string(response.ca_bundle);
  writer.key("until_ms").integer(response.until_ms).end_object();
  return text;
}

Result<JoinResponse> parse_join_response(std::string_view body) {
  const Result<Json> json = Json::parse(body);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  JoinResponse response;
  response.edge = fields.read_string("edge", 1, kMaxEdgeNameBytes);
  response.region = fields.read_string("region", 0, kMaxRegionBytes);
  response.certificate = fields.read_string("certificate", 1, kMaxCertificatesBytes);
  response.ca_bundle = fields.read_string("authority", 1, kMaxCertificatesBytes);
  response.until_ms = fields.read_time_ms("until_ms");
  if (fields.ok() && !is_edge_name(response.edge))
    fields.report_invalid("edge", "is not a valid name of an edge");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return response;
}

std::string edge_certificate_name(std::string_view edge) {
  return std::string(edge).append(".").append(kAnyEdge);
}

}  // namespace meridian::wire

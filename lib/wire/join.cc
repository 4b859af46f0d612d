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

std::string serialize(const JoinTokenText& token) {
  return std::string(kBegin) + token.edge + ":" + token.secret + ":" +
         (token.fingerprint.empty() ? "-" : token.fingerprint);
}

Result<JoinTokenText> parse_join_token(std::string_view text) {
  const auto wrong = [] {
    return fail(ErrorCode::kInvalid, ErrorSource::kClient,
                "this is not a join token; expected mjt1:EDGE:SECRET:FINGERPRINT");
  };
  if (text.size() > kMaxTokenBytes || !text.starts_with(kBegin) ||
      std::count(text.begin(), text.end(), ':') != 3)
    return wrong();
  std::string_view rest = text.substr(kBegin.size());
  JoinTokenText token;
  token.edge = next_part(rest);
  token.secret = next_part(rest);
  if (rest != "-") token.fingerprint = rest;
  const bool is_well = is_edge_name(token.edge) && is_hex_of(kSecretDigits, token.secret) &&
                       (rest == "-" || is_hex_of(kFingerprintDigits, rest));
  if (!is_well) return wrong();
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
  if (has_token) request.token = fields.text("token", 1, kMaxTokenBytes);
  request.request = fields.text("request", 1, kMaxRequestBytes);
  if (const auto finished = fields.finish(); !finished) return Failure(finished.error());
  return request;
}

std::string serialize(const JoinResponse& answer) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("edge").string(answer.edge).key("region").string(answer.region);
  writer.key("certificate").string(answer.certificate).key("authority").string(answer.authority);
  writer.key("until_ms").integer(answer.until_ms).end_object();
  return text;
}

Result<JoinResponse> parse_join_response(std::string_view body) {
  const Result<Json> json = Json::parse(body);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  JoinResponse answer;
  answer.edge = fields.text("edge", 1, kMaxEdgeNameBytes);
  answer.region = fields.text("region", 0, kMaxRegionBytes);
  answer.certificate = fields.text("certificate", 1, kMaxCertificatesBytes);
  answer.authority = fields.text("authority", 1, kMaxCertificatesBytes);
  answer.until_ms = fields.time_ms("until_ms");
  if (fields.ok() && !is_edge_name(answer.edge))
    fields.report_invalid("edge", "is not a valid name of an edge");
  if (const auto finished = fields.finish(); !finished) return Failure(finished.error());
  return answer;
}

std::string edge_certificate_name(std::string_view edge) {
  return std::string(edge).append(".").append(kAnyEdge);
}

}  // namespace meridian::wire

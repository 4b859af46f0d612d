#include "lib/wire/fleet_join.h"

#include <algorithm>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/names.h"

namespace meridian::wire {
namespace {

constexpr std::string_view kJoinServerScheme = "https://";
constexpr std::string_view kEmptyTokenPart = "-";
constexpr std::size_t kMaxDeclaredTextBytes = 255;
constexpr std::size_t kMaxDeclaredItems = 32;

// Removes the text up to and including the next `separator` from `rest`, and returns it without the
// separator.
std::string_view consume_token_part(std::string_view& rest, char separator) {
  const std::string_view part = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(part.size() + 1, rest.size()));
  return part;
}

std::string or_empty_token_part(const std::string& part) {
  return part.empty() ? std::string(kEmptyTokenPart) : part;
}

void write_declared_urls(std::string_view name, const std::vector<std::string>& urls, JsonWriter& to) {
  to.key(name).begin_array();
  for (const std::string& url : urls) to.string(url);
  to.end_array();
}

std::vector<std::string> read_declared_urls(std::string_view name, JsonObjectReader& fields) {
  std::vector<std::string> urls;
  const Json* const list = fields.read_array(name, kMaxDeclaredItems);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    if (!list->items()[i].is_kind(Json::Kind::kString)) fields.report_invalid(name, "must be strings");
    urls.push_back(list->items()[i].text());
  }
  return urls;
}

Result<EdgeDeclaration> read_edge_declaration(const Json& json) {
  JsonObjectReader fields(json, "");
  fields.allow_unknown();
  EdgeDeclaration edge;
  edge.name = read_edge_or_region_name(fields, "name");
  edge.region = fields.read_string("region", 0, kMaxRegionBytes);
  edge.addresses = read_declared_urls("addresses", fields);
  edge.acme_addresses = read_declared_urls("acme_addresses", fields);
  edge.peer = fields.read_string("peer", 0, kMaxDeclaredTextBytes);
  const Json* const labels = fields.read_object("labels");
  for (std::size_t i = 0; labels != nullptr && i < labels->items().size(); ++i) {
    if (!labels->items()[i].is_kind(Json::Kind::kString)) fields.report_invalid("labels", "must be strings");
    edge.labels.emplace(labels->member_names()[i], labels->items()[i].text());
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return edge;
}

}  // namespace

std::string_view name_of(JoinRole role) { return role == JoinRole::kEdge ? "edge" : "dns"; }

Result<JoinRole> parse_join_role(std::string_view text) {
  for (const JoinRole role : {JoinRole::kEdge, JoinRole::kNameServer}) {
    if (text == name_of(role)) return role;
  }
  return fail(ErrorCode::kInvalid, ErrorSource::kClient, "must be edge or dns");
}

bool is_join_server_url(std::string_view url) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]";
  if (!url.starts_with(kJoinServerScheme) || url.size() > kMaxDeclaredTextBytes) return false;
  url.remove_prefix(kJoinServerScheme.size());
  return !url.empty() && url != kEmptyTokenPart && url.find_first_not_of(kAllowed) == std::string_view::npos;
}

std::string serialize(const ReusableJoinToken& token) {
  std::string servers;
  for (const std::string& url : token.servers)
    servers.append(servers.empty() ? "" : ",").append(url, kJoinServerScheme.size());
  return std::string(kReusableTokenPrefix).append(name_of(token.role)) + ":" +
         or_empty_token_part(token.region) + ":" + token.secret + ":" +
         or_empty_token_part(token.fingerprint) + ":" + or_empty_token_part(servers);
}

Result<ReusableJoinToken> parse_reusable_join_token(std::string_view text) {
  const auto wrong = [](std::string_view part) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "the join token is damaged or incomplete, at its " + std::string(part) +
                    "; expected mjt2:ROLE:REGION:SECRET:FINGERPRINT:SERVERS");
  };
  if (!text.starts_with(kReusableTokenPrefix)) return wrong("prefix");
  std::string_view rest = text.substr(kReusableTokenPrefix.size());
  const Result<JoinRole> role = parse_join_role(consume_token_part(rest, ':'));
  if (!role) return wrong("role");
  ReusableJoinToken token{.role = *role};
  if (const std::string_view region = consume_token_part(rest, ':'); region != kEmptyTokenPart) {
    if (!is_edge_name(region)) return wrong("region");
    token.region = region;
  }
  token.secret = consume_token_part(rest, ':');
  if (token.secret.size() != kJoinSecretDigits || !is_hex(token.secret)) return wrong("secret");
  if (const std::string_view fingerprint = consume_token_part(rest, ':'); fingerprint != kEmptyTokenPart) {
    if (fingerprint.size() != 64 || !is_hex(fingerprint)) return wrong("fingerprint");
    token.fingerprint = fingerprint;
  }
  if (rest == kEmptyTokenPart) return token;
  if (rest.empty() || rest.ends_with(',')) return wrong("servers");
  while (!rest.empty()) {
    token.servers.push_back(std::string(kJoinServerScheme).append(consume_token_part(rest, ',')));
    if (!is_join_server_url(token.servers.back()) || token.servers.size() > kMaxJoinServers)
      return wrong("servers");
  }
  return token;
}

Result<std::string> join_secret_from_shared_text(std::string_view text) {
  const bool is_visible = std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < 0x7f; });
  if (text.size() < 32 || text.size() > 256 || !is_visible)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                "a shared secret must have 32 to 256 visible ASCII characters, without spaces");
  return sha256_hex("meridian join secret " + std::string(text)).substr(0, kJoinSecretDigits);
}

std::string serialize(const EdgeDeclaration& declaration) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("name").string(declaration.name).key("region").string(declaration.region);
  write_declared_urls("addresses", declaration.addresses, writer);
  write_declared_urls("acme_addresses", declaration.acme_addresses, writer);
  writer.key("peer").string(declaration.peer).key("labels").begin_object();
  for (const auto& [name, value] : declaration.labels) writer.key(name).string(value);
  writer.end_object().end_object();
  return text;
}

Result<EdgeDeclaration> parse_edge_declaration(std::string_view text) {
  const Result<Json> json = Json::parse(text);
  if (!json) return Failure(json.error());
  return read_edge_declaration(*json);
}

std::string serialize(const EdgeAdmissionRequest& request) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("secret").string(request.secret).key("request").string(request.request);
  writer.key("edge").raw_json(serialize(request.edge)).end_object();
  return text;
}

Result<EdgeAdmissionRequest> parse_edge_admission_request(std::string_view body) {
  constexpr std::size_t kMaxSigningRequestBytes = 8 * 1024;
  const Result<Json> json = Json::parse(body);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  EdgeAdmissionRequest request;
  request.secret = fields.read_string("secret", kJoinSecretDigits, kJoinSecretDigits);
  request.request = fields.read_string("request", 1, kMaxSigningRequestBytes);
  const Json* const edge = fields.read_object("edge");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  Result<EdgeDeclaration> declaration = read_edge_declaration(*edge);
  if (!declaration) return Failure(declaration.error());
  request.edge = *std::move(declaration);
  return request;
}

}  // namespace meridian::wire

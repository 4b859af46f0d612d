#include "edge/access/credentials.h"

#include <algorithm>

#include "edge/access/carriers.h"
#include "lib/base/check.h"
#include "lib/base/digest.h"
#include "lib/http/bearer.h"
#include "lib/signing/akamai.h"
#include "lib/signing/cloudfront.h"
#include "lib/signing/encodings.h"
#include "lib/signing/jwt.h"

namespace meridian::edge {
namespace {

using Verification = Expected<Verified, AccessRefusal>;
using Denial = Unexpected<AccessRefusal>;

// A signature in either format, as the query or the cookies have it.
struct SentSignature {
  signing::CloudFrontParts parts = {};
  std::string_view token = {};
  bool has_repetition = false;

  bool is_cloudfront() const { return !parts[signing::kSignature].empty(); }
  bool is_there() const { return is_cloudfront() || !token.empty(); }
  // Of two values the first counts: browsers send the cookie with the longest path first.
  void take(std::string_view name, std::string_view value, std::string_view prefix,
            std::string_view token_name) {
    std::string_view* to = name == token_name ? &token : nullptr;
    for (std::size_t i = 0; i < parts.size() && name.starts_with(prefix); ++i) {
      if (name.substr(prefix.size()) == signing::kCloudFrontNames[i]) to = &parts[i];
    }
    if (to == nullptr) return;
    has_repetition = has_repetition || !to->empty();
    if (to->empty()) *to = value;
  }
  // A signature that names its URLs is verified once for all of them.
  bool is_for_one_url() const {
    return is_cloudfront() ? parts[signing::kPolicy].empty() : !signing::has_acl(token);
  }
  // No part of a request can have a line feed.
  void append_name(const signing::Url& url, std::string& to) const {
    for (const std::string_view part : parts) to.append(part) += '\n';
    to.append(token);
    if (is_for_one_url())
      to.append("\n").append(url.scheme).append("\n").append(url.authority).append("\n").append(url.target);
  }
  Verification verify(const signing::Url& url, const signing::Keys& keys) const {
    auto grant = is_cloudfront() ? signing::verify_cloudfront(parts, url, keys)
                                 : signing::verify_akamai(token, url.target, keys);
    if (grant) return Verified{*std::move(grant)};
    return Denial(grant.error() == signing::SignatureFault::kWrong ? AccessRefusal::kSignatureWrong
                                                                   : AccessRefusal::kSignatureMalformed);
  }
};

Verification verify_token(std::string_view token, KeySource& source, const signing::Keys& keys) {
  auto read = signing::verify_jwt(token, keys);
  if (read) {
    return Verified{{.begins_s = read->begins_s, .expires_s = read->expires_s},
                    std::make_shared<const wire::Json>(std::move(read->claims))};
  }
  switch (read.error()) {
    case signing::TokenFault::kMalformed:
      return Denial(AccessRefusal::kTokenMalformed);
    case signing::TokenFault::kAlgorithm:
      return Denial(AccessRefusal::kTokenAlgorithm);
    case signing::TokenFault::kWrong:
      return Denial(AccessRefusal::kTokenWrong);
    case signing::TokenFault::kUnknownKey:
      break;
  }
  source.want_fetch();
  return Denial(AccessRefusal::kTokenUnknownKey);
}

Credentials::Refusal judge_token(const config::RequireJwtConfig& jwt, const Verified& token,
                                 std::int64_t now_s) {
  const wire::Json& claims = *token.claims;
  if (now_s >= token.grant.expires_s + jwt.leeway_s) return AccessRefusal::kTokenExpired;
  if (now_s < token.grant.begins_s - jwt.leeway_s) return AccessRefusal::kTokenEarly;
  const wire::Json* const issuer = claims.find("iss");
  if (issuer == nullptr || issuer->text() != jwt.issuer) return AccessRefusal::kTokenIssuer;
  if (!signing::claim_has(claims.find("aud"), jwt.audience)) return AccessRefusal::kTokenAudience;
  const auto holds = [&](const std::string& condition) { return signing::claims_fulfil(claims, condition); };
  if (!std::all_of(jwt.claims.begin(), jwt.claims.end(), holds)) return AccessRefusal::kTokenClaim;
  return std::nullopt;
}

// An app that is given the token must not find another one, which it would take for checked.
bool has_other_token(const config::RequireJwtConfig& jwt, const http::RequestHead& head,
                     std::string_view token) {
  bool has_other = false;
  const auto compare_named = [&](std::string_view wanted) {
    return [&has_other, token, wanted](std::string_view name, std::string_view value, std::string_view) {
      has_other = has_other || (value != token && signing::percent_decoded(name) == wanted);
    };
  };
  if (!jwt.query.empty()) each_query_parameter(head.path, compare_named(jwt.query));
  if (!jwt.cookie.empty()) each_cookie(head.fields, compare_named(jwt.cookie));
  return has_other;
}

}  // namespace

void AdmittedRequest::clear() {
  parameters.clear();
  cookies.clear();
  has_cloudfront_cookies = has_authorization = is_personal = false;
  claims.reset();
  headers.clear();
}

void Credentials::begin_name(const KeySource& source, char format) {
  version_ = source.version();
  name_.assign(reinterpret_cast<const char*>(&version_), sizeof(version_)) += format;
}

const Verified& Credentials::remember(Verified verified, const Applicant& applicant) {
  const Verified& kept = memory_.add(name_, std::move(verified), applicant.remember_bytes);
  sheet_.add_n(stats::kLimits, memory_.take_overflows(), stats::Limit::kAccessRemember);
  return kept;
}

// If the keys change between begin_name() and here, the result is kept under a version that nobody asks for.
template <class Verify>
Expected<const Verified*, AccessRefusal> Credentials::recall(const KeySource& source,
                                                             stats::Credential credential,
                                                             const Applicant& applicant,
                                                             const Verify& verify) {
  if (version_ == 0) return Denial(AccessRefusal::kKeysUnavailable);
  if (const Verified* const known = memory_.find(name_, applicant.remember_bytes)) {
    sheet_.add(stats::kAccessChecks, credential, stats::CredentialCheck::kRemembered);
    return known;
  }
  const std::shared_ptr<const KeySource::Content> content = source.content();
  if (!content) return Denial(AccessRefusal::kKeysUnavailable);
  sheet_.add(stats::kAccessChecks, credential, stats::CredentialCheck::kComputed);
  Verification verified = verify(content->keys);
  if (!verified) return Denial(verified.error());
  return &remember(*std::move(verified), applicant);
}

Credentials::Refusal Credentials::check_signature(const Requirement& requirement, const Applicant& applicant,
                                                  std::optional<Cidr>& network) {
  const std::string_view token_name = requirement.config.signature->token_name;
  signing::Url url{applicant.scheme, applicant.authority, applicant.head.path};
  SentSignature sent;
  each_query_parameter(url.target,
                       [&](auto name, auto value, auto) { sent.take(name, value, "", token_name); });
  if (sent.is_there()) {
    if (sent.has_repetition) return AccessRefusal::kSignatureMalformed;
    std::vector<std::string_view>& names = admission_.parameters;
    const std::size_t others = names.size();
    if (sent.is_cloudfront())
      names.insert(names.end(), signing::kCloudFrontNames.begin(), signing::kCloudFrontNames.end());
    else
      names.push_back(token_name);
    write_without_parameters(url.target, std::span(names).subspan(others), target_);
    url.target = target_;
  } else {
    sent = {};
    each_cookie(applicant.head.fields, [&](auto name, auto value, auto) {
      sent.take(name, value, signing::kCloudFrontCookie, token_name);
    });
    if (!sent.is_there()) return AccessRefusal::kSignatureMissing;
  }
  admission_.has_cloudfront_cookies = true;
  admission_.cookies.push_back(token_name);
  begin_name(*requirement.signature_keys, 's');
  sent.append_name(url, name_);
  const auto verified = recall(*requirement.signature_keys, stats::Credential::kSignature, applicant,
                               [&](const signing::Keys& keys) { return sent.verify(url, keys); });
  if (!verified) return verified.error();
  const signing::Grant& grant = (*verified)->grant;
  if (applicant.now_s >= grant.expires_s) return AccessRefusal::kSignatureExpired;
  if (applicant.now_s < grant.begins_s) return AccessRefusal::kSignatureEarly;
  const auto has_url = [&](const signing::UrlPattern& pattern) { return pattern.matches(url); };
  if (grant.urls.empty() ? !sent.is_for_one_url()
                         : std::none_of(grant.urls.begin(), grant.urls.end(), has_url))
    return AccessRefusal::kSignatureOtherUrl;
  network = grant.network;
  return std::nullopt;
}

// A token in a place that is not looked at is consumed all the same.
std::string_view Credentials::take_token(const config::RequireJwtConfig& jwt, const http::RequestHead& head) {
  std::string_view token = http::bearer_token(head.fields.value(http::FieldId::kAuthorization));
  if (!token.empty() && !jwt.passes_token) admission_.has_authorization = true;
  const auto first_named = [&token](std::string_view wanted) {
    return [&token, wanted](std::string_view name, std::string_view value, std::string_view) {
      if (token.empty() && name == wanted) token = value;
    };
  };
  if (!jwt.query.empty()) each_query_parameter(head.path, first_named(jwt.query));
  if (!jwt.cookie.empty()) each_cookie(head.fields, first_named(jwt.cookie));
  if (!jwt.query.empty() && !jwt.passes_token) admission_.parameters.emplace_back(jwt.query);
  if (!jwt.cookie.empty() && !jwt.passes_token) admission_.cookies.emplace_back(jwt.cookie);
  return token;
}

Credentials::Refusal Credentials::check_token(const Requirement& requirement, const Applicant& applicant) {
  const config::RequireJwtConfig& jwt = *requirement.config.jwt;
  // The origin might read another one than the edge has checked.
  if (applicant.head.fields.count(http::FieldId::kAuthorization) > 1) return AccessRefusal::kTokenMalformed;
  const std::string_view token = take_token(jwt, applicant.head);
  if (token.empty()) return AccessRefusal::kTokenMissing;
  if (jwt.passes_token && has_other_token(jwt, applicant.head, token)) return AccessRefusal::kTokenMalformed;
  KeySource& source = *requirement.token_keys;
  begin_name(source, 't');
  name_.append(token);
  const auto verified = recall(source, stats::Credential::kJwt, applicant,
                               [&](const signing::Keys& keys) { return verify_token(token, source, keys); });
  if (!verified) return verified.error();
  if (const Refusal refusal = judge_token(jwt, **verified, applicant.now_s)) return refusal;
  const std::shared_ptr<const wire::Json>& claims = (*verified)->claims;
  if (!admission_.claims) admission_.claims = claims;
  for (const config::HeaderValue& header : jwt.headers)
    add_header(header.name, signing::find_claim(*claims, header.value));
  admission_.is_personal = admission_.is_personal || jwt.passes_token;
  return std::nullopt;
}

Credentials::Refusal Credentials::check_login(const Requirement& requirement, const Applicant& applicant,
                                              std::optional<PasswordChecker::Question>& question) {
  constexpr std::string_view kScheme = "Basic ";
  constexpr std::size_t kMostBytes = 1024;
  const std::string_view field = applicant.head.fields.value(http::FieldId::kAuthorization);
  if (!http::equals_ignoring_case(field.substr(0, kScheme.size()), kScheme))
    return AccessRefusal::kLoginMissing;
  // No password stays in memory as it is.
  begin_name(*requirement.users, 'l');
  name_.append(sha256(field));
  if (version_ == 0) return AccessRefusal::kKeysUnavailable;
  if (const Verified* const known = memory_.find(name_, applicant.remember_bytes)) {
    sheet_.add(stats::kAccessChecks, stats::Credential::kLogin, stats::CredentialCheck::kRemembered);
    admit_user(requirement, *known);
    return std::nullopt;
  }
  const std::string pair = from_base64(http::trim(field.substr(kScheme.size()))).value_or("");
  const std::size_t colon = pair.find(':');
  if (colon == std::string::npos || pair.size() > kMostBytes) return AccessRefusal::kLoginWrong;
  const std::shared_ptr<const KeySource::Content> content = requirement.users->content();
  if (!content) return AccessRefusal::kKeysUnavailable;
  user_ = pair.substr(0, colon);
  const Users::Entry entry = content->users.find(user_);
  if (entry.hash.empty()) return AccessRefusal::kLoginWrong;
  sheet_.add(stats::kAccessChecks, stats::Credential::kLogin, stats::CredentialCheck::kComputed);
  question = PasswordChecker::Question{name_, std::string(entry.hash), pair.substr(colon + 1), entry.is_user};
  return std::nullopt;
}

void Credentials::accept_login(const Requirement& requirement, const Applicant& applicant) {
  std::string text;
  wire::JsonWriter json(text);
  json.begin_object().key("sub").string(user_).end_object();
  Result<wire::Json> claims = wire::Json::parse(text);
  CHECK(claims.has_value());
  admit_user(requirement,
             remember({.claims = std::make_shared<const wire::Json>(*std::move(claims))}, applicant));
}

void Credentials::admit_user(const Requirement& requirement, const Verified& verified) {
  admission_.has_authorization = true;
  if (!admission_.claims) admission_.claims = verified.claims;
  const std::string& header = requirement.config.login->user_header;
  if (!header.empty()) add_header(header, verified.claims->find("sub"));
}

void Credentials::add_header(std::string_view name, const wire::Json* claim) {
  admission_.is_personal = true;
  if (claim == nullptr) return;
  std::erase_if(admission_.headers,
                [name](const auto& each) { return http::equals_ignoring_case(each.first, name); });
  admission_.headers.emplace_back(name, signing::header_value_of(*claim));
}

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/access/password_checker.h"
#include "edge/access/refusal.h"
#include "edge/access/requirement.h"
#include "edge/access/verified_memory.h"
#include "lib/http/message.h"
#include "lib/net/address.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// A client's request, as requirements see it.
struct Applicant {
  const http::RequestHead& head;
  std::string_view scheme;
  std::string_view authority;
  std::int64_t now_s = 0;
  std::uint64_t remember_bytes = 0;
};

// The result of checking a request's credentials, for its later steps. Names are views of the configuration.
struct AdmittedRequest {
  // Consumed: neither the key nor the origin's request has them.
  std::vector<std::string_view> parameters;
  std::vector<std::string_view> cookies;
  bool has_cloudfront_cookies = false;
  bool has_authorization = false;

  std::shared_ptr<const wire::Json> claims;  // of the first token; of a login {"sub": name}
  std::vector<std::pair<std::string_view, std::string>> headers;  // for the origin
  bool is_personal = false;                                       // the origin learns who the client is

  // The memory stays.
  void clear();
};

// Checks the signature, the token and the password of one request after another, on one loop. Each function
// returns nothing if the request has what the requirement asks for.
class Credentials {
 public:
  using Refusal = std::optional<AccessRefusal>;
  Credentials(VerifiedMemory& memory, stats::Sheet& sheet) : memory_(memory), sheet_(sheet) {}

  // `network` is set if the signature is only for clients in it.
  Refusal check_signature(const Requirement& requirement, const Applicant& applicant,
                          std::optional<Cidr>& network);
  Refusal check_token(const Requirement& requirement, const Applicant& applicant);
  // `question` is set if the password is not remembered: call accept_login() when it has proved right.
  Refusal check_login(const Requirement& requirement, const Applicant& applicant,
                      std::optional<PasswordChecker::Question>& question);
  void accept_login(const Requirement& requirement, const Applicant& applicant);

  AdmittedRequest& admission() { return admission_; }

 private:
  // Begins the name of a credential in the memory.
  void begin_name(const KeySource& source, char format);
  // The result that is cached under that name, else the result of `verify` on the source's content.
  template <class Verify>
  Expected<const Verified*, AccessRefusal> recall(const KeySource& source, stats::Credential credential,
                                                  const Applicant& applicant, const Verify& verify);
  const Verified& remember(Verified verified, const Applicant& applicant);
  std::string_view take_token(const config::RequireJwtConfig& jwt, const http::RequestHead& head);
  void admit_user(const Requirement& requirement, const Verified& verified);
  void add_header(std::string_view name, const wire::Json* claim);

  VerifiedMemory& memory_;
  stats::Sheet& sheet_;
  AdmittedRequest admission_;
  std::string name_;
  std::uint64_t version_ = 0;  // of the source, in that name
  std::string target_;         // without its signature
  std::string user_;           // the user whose password is being checked
};

}  // namespace meridian::edge

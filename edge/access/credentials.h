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
struct AccessCheckInput {
  const http::RequestHead& head;
  std::string_view scheme;
  std::string_view authority;
  std::int64_t now_s = 0;
  std::uint64_t max_cache_bytes = 0;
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
class CredentialChecker {
 public:
  using Refusal = std::optional<AccessRefusal>;
  CredentialChecker(CredentialCache& memory, stats::ThreadCounters& counters)
      : cache_(memory), counters_(counters) {}

  // `network` is set if the signature is only for clients in it.
  Refusal check_signature(const AccessRequirement& requirement, const AccessCheckInput& input,
                          std::optional<Cidr>& network);
  Refusal check_token(const AccessRequirement& requirement, const AccessCheckInput& input);
  // `question` is set if the password is not remembered: call accept_login() when it has proved right.
  Refusal check_login(const AccessRequirement& requirement, const AccessCheckInput& input,
                      std::optional<PasswordChecker::CheckRequest>& pending_check);
  void accept_login(const AccessRequirement& requirement, const AccessCheckInput& input);

  AdmittedRequest& admitted_request() { return admitted_request_; }

 private:
  // Begins the name of a credential in the memory.
  void begin_cache_key(const KeySource& source, char format);
  // The result that is cached under that name, else the result of `verify` on the source's content.
  template <class Verify>
  Expected<const VerifiedCredential*, AccessRefusal> find_or_verify(const KeySource& source,
                                                                    stats::Credential credential,
                                                                    const AccessCheckInput& input,
                                                                    const Verify& verify);
  const VerifiedCredential& cache_verified(VerifiedCredential verified, const AccessCheckInput& input);
  std::string_view extract_token(const config::RequireJwtConfig& jwt, const http::RequestHead& head);
  void admit_user(const AccessRequirement& requirement, const VerifiedCredential& verified);
  void add_header(std::string_view name, const wire::Json* claim);

  CredentialCache& cache_;
  stats::ThreadCounters& counters_;
  AdmittedRequest admitted_request_;
  std::string cache_key_;
  std::uint64_t version_ = 0;  // of the source, in that name
  std::string target_;         // without its signature
  std::string user_;           // the user whose password is being checked
};

}  // namespace meridian::edge

#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/signing/grant.h"
#include "lib/signing/key_file.h"

// Tokens in the format of Akamai's EdgeAuth: "exp=TIME~acl=/videos/*~hmac=HEX", with an HMAC of SHA-256 or
// SHA-1. A token without `acl` is for one path and query, which the HMAC covers too.
namespace meridian::signing {

// `token`: as it was sent, perhaps percent-encoded as a whole. `target` counts only for a token without
// `acl`.
[[nodiscard]] Expected<AccessGrant, SignatureError> verify_akamai(std::string_view token,
                                                                  std::string_view target, const Keys& keys);
// True only if verify_akamai() gives the same for every target.
bool has_acl(std::string_view token);

[[nodiscard]] Result<std::string> sign_akamai(const SigningRequest& request, const Key& secret);

}  // namespace meridian::signing

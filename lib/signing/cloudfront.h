#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/signing/grant.h"
#include "lib/signing/key_file.h"

// Signed URLs and cookies in the format of Amazon CloudFront: a policy in JSON, signed with an RSA or EC key.
// A "canned" policy is not sent, but follows from the URL and the time at which it expires.
namespace meridian::signing {

// The query parameters. Cookies have these names behind kCloudFrontCookie.
enum CloudFrontParam : std::uint8_t { kExpires, kPolicy, kSignature, kKeyPairId, kHashAlgorithm };
inline constexpr std::array<std::string_view, 5> kCloudFrontNames = {"Expires", "Policy", "Signature",
                                                                     "Key-Pair-Id", "Hash-Algorithm"};
inline constexpr std::string_view kCloudFrontCookie = "CloudFront-";
// Their values as they were sent; empty: absent.
using CloudFrontParamValues = std::array<std::string_view, kCloudFrontNames.size()>;

// Returns nullopt if the policy is malformed, or has a condition that is not known.
std::optional<AccessGrant> read_cloudfront_policy(std::string_view text);

// Any of the keys may have signed: keys in PEM have no names for Key-Pair-Id to choose by. `url` counts only
// for a canned policy.
[[nodiscard]] Expected<AccessGrant, SignatureError> verify_cloudfront(const CloudFrontParamValues& parts,
                                                                      const Url& url, const Keys& keys);

// The values of the parameters; those that are not needed are empty.
[[nodiscard]] Result<std::array<std::string, kCloudFrontNames.size()>> sign_cloudfront(
    const SigningRequest& request, const Key& key, std::string_view key_id);

}  // namespace meridian::signing

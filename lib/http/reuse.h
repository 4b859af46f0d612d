#pragma once

#include <cstdint>
#include <string_view>

#include "lib/http/cache_control.h"
#include "lib/http/message.h"
#include "lib/http/stored.h"

// Decides whether a stored response may answer a request (RFC 9111 sections 4.2.4 and 5.2.1, RFC 5861).
namespace meridian::http {

enum class MissReason : std::uint8_t {
#define MISS(id, token, fwd, explanation) id,
#include "lib/http/miss_reason.def"
#undef MISS
};
std::string_view token_of(MissReason reason);
std::string_view cache_status_fwd_token(MissReason reason);  // RFC 9211 section 2.2
std::string_view explanation_of(MissReason reason);

struct ReusePolicy {
  bool honour_request = true;  // the client's no-cache, max-age, min-fresh, max-stale, only-if-cached
  // How long a stale response may be served when the origin fails, if no directive sets that (RFC 9111
  // section 4.2.4); 0: never.
  std::int64_t stale_if_error_s = 0;
  std::int64_t stale_while_revalidate_s = 0;  // the same for stale-while-revalidate
};

struct ReuseDecision {
  enum class Action : std::uint8_t {
    kFresh,
    kStaleAllowed,          // stale, but allowed by the client's max-stale
    kStaleWhileRevalidate,  // stale: serve it and revalidate in the background
    kValidate,              // ask the origin first
    kOnlyIfCached,          // the request forbids asking: 504 (RFC 9111 section 5.2.1.7)
  } action = Action::kFresh;
  bool stale_if_error = false;  // for kValidate: if the origin fails, the stored response may be served
  MissReason reason = MissReason::kNone;
  std::int64_t age_s = 0;
  std::int64_t ttl_s = 0;  // negative once stale

  bool can_serve() const { return action <= Action::kStaleWhileRevalidate; }
};

ReuseDecision decide_reuse_with_directives(const StoredFreshness& stored, const CacheControl& request,
                                           std::int64_t now_s, const ReusePolicy& policy);
ReuseDecision decide_reuse_slow(const StoredFreshness& stored, const FieldList& request, std::int64_t now_s,
                                const ReusePolicy& policy);

// The hit path: a fresh response and a request without Cache-Control or Pragma cost a few compares.
inline ReuseDecision decide_reuse(const StoredFreshness& stored, const FieldList& request, std::int64_t now_s,
                                  const ReusePolicy& policy) {
  const std::int64_t age = stored.age_at(now_s);
  if (age < std::int64_t{stored.lifetime_s} && !stored.has(kStoredNoCache) &&
      !request.present_ids().intersects(kRequestDirectiveFields)) {
    return {ReuseDecision::Action::kFresh, false, MissReason::kNone, age,
            std::int64_t{stored.lifetime_s} - age};
  }
  return decide_reuse_slow(stored, request, now_s, policy);
}

// Whether a stale response that may answer for a failing origin may do so in place of an answer with this
// status. RFC 5861 section 4 calls 500, 502, 503 and 504 an error. An app that answers 500 is up, so that its
// error is hidden only where the stored response has a stale-if-error of its own.
bool may_serve_stale_for_status(int status, const StoredFreshness& stored);

// With nothing stored: must the request be answered 504 (only-if-cached)?
bool wants_only_if_cached(const FieldList& request, const ReusePolicy& policy);

}  // namespace meridian::http

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/freshness.h"
#include "lib/http/message.h"
#include "lib/http/stored.h"

// Decides whether a response may be stored, for how long, and without which fields (RFC 9111 section 3).
namespace meridian::http {

enum class NotStoredReason : std::uint8_t {
#define NOT_STORED(id, token, explanation) id,
#include "lib/http/not_stored.def"
#undef NOT_STORED
};
std::string_view token_of(NotStoredReason reason);
std::string_view explanation_of(NotStoredReason reason);

// The policy for a response that sets a cookie. RFC 9111 section 7.3 allows storing it. But many frameworks
// add a session cookie to every response, even to static files with a long lifetime: if the cache stored
// that, all visitors would get one visitor's session.
enum class SetCookiePolicy : std::uint8_t {
  kExplicit,  // stored when the origin gives an explicit lifetime, not by heuristics or by our policy
  kPublic,    // stored only with public, s-maxage or a targeted field
  kNever,     // never stored
  kStrip,     // stored without its Set-Cookie
};

struct StorePolicy {
  // Lifetimes by status and by heuristics are not for responses that set a cookie, nor for those to requests
  // with credentials or cookies: these may be for one client alone.
  FreshnessPolicy freshness;
  std::vector<std::string> ignored_cookies;  // names of cookies that do not count; see lib/http/cookies.h
  SetCookiePolicy set_cookie = SetCookiePolicy::kNever;
  bool honour_request_no_store = true;
  bool store_partial = true;  // a single-range 206 with a good Content-Range
  // A 400 may be the fault of one client's header; it is stored only with an explicit lifetime, and no longer
  // than this.
  std::int64_t bad_request_max_s = 60;
  // A request with a field value longer than this is suspect when an error answers it.
  std::size_t plain_value_bytes = 1024;
  std::size_t plain_header_bytes = 8192;
  std::size_t vary_names_max = 8;
};

struct StoreInput {
  const RequestHead& request;  // as the client sent it
  const ResponseHead& response;
  bool request_has_body = false;
  std::int64_t response_time_s = 0;    // wall clock
  std::int64_t response_delay_ms = 0;  // from sending the request to the response's head
  // `response` is a stored response as a 304 or a response to HEAD has updated it (RFC 9111
  // sections 4.3.4, 4.3.5): the request may be a HEAD, and a 206 may stand without a Range.
  bool is_update = false;
};

struct StoreDecision {
  NotStoredReason reason = NotStoredReason::kNone;
  bool is_storable() const { return reason == NotStoredReason::kNone; }
  StoredFreshness times;
  bool partial = false;  // a 206
  LifetimeSource lifetime_source = LifetimeSource::kNone;
  // Names of fields that must not be stored: no-cache="x", private="x", a stripped Set-Cookie, RateLimit.
  // Hop-by-hop fields are not named here: see forwarding.h.
  std::vector<std::string> strip;
};

StoreDecision decide_storability(const StoreInput& input, const StorePolicy& policy);

// Whether a request is free of overlong or unusual fields and of method overrides. An error in answer to such
// a request may be caused by that field, which is not part of the cache key.
bool has_ordinary_headers(const RequestHead& request, const StorePolicy& policy);

// Whether the meaning of a status for caches is known (RFC 9110 section 15), for must-understand.
bool is_status_understood(int status);

}  // namespace meridian::http

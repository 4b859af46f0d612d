#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/aead.h"
#include "lib/http/message.h"

namespace meridian::control {

// Stateless browser sessions for the web console. A session is a signed cookie with a token id and an expiry
// time, so sessions survive restarts and nodes with the same key accept each other's. A session has its
// token's rights until it ends or the token is revoked. A node stores only the sessions that were signed out
// at that node.
//
// A sign-in link works once, and only on the node that created it. Use on the API's event loop.
class ConsoleSessions {
 public:
  static constexpr std::int64_t kLifeMs = std::int64_t{12} * 3600 * 1000;
  static constexpr std::int64_t kLinkLifeMs = std::int64_t{5} * 60 * 1000;

  // `is_encrypted` means that connections use TLS, so the cookie gets the Secure attribute.
  ConsoleSessions(const Aes256Gcm::Key& key, bool is_encrypted);

  struct Session {
    std::string token;  // the token's id
    std::int64_t until_ms = 0;
  };
  // Maximum number of signed-out sessions stored. Beyond it, those closest to expiry are discarded.
  static constexpr std::size_t kMaxSignedOutSessions = 10'000;
  // session_cookie_header() returns the Set-Cookie header that starts a session; clear_cookie_header()
  // returns the header that ends it. `by_https` means that the browser uses TLS to a proxy, so the cookie
  // must be Secure too.
  std::string session_cookie_header(const Session& session, bool by_https = false) const;
  std::string clear_cookie_header() const;
  // Returns the request's session, or nullopt if it has no valid session cookie or is cross-site.
  std::optional<Session> find(const http::FieldList& request, std::int64_t wall_ms) const;
  // Signs a session out before it expires. Applies only to this node.
  void sign_out(const Session& session, std::int64_t wall_ms);
  // Returns true if the session has neither expired nor been signed out.
  bool is_active(const Session& session, std::int64_t wall_ms) const;

  // Creates a one-time sign-in code for a token, replacing any earlier code for it.
  std::string create_sign_in_code(const std::string& token, std::int64_t now_ms);
  // Consumes a sign-in code and returns its token id, or nullopt if the code is unknown or expired.
  std::optional<std::string> redeem_sign_in_code(std::string_view code, std::int64_t now_ms);

 private:
  std::string encode_cookie_value(const Session& session) const;
  std::optional<Session> parse_cookie_value(std::string_view text, std::int64_t wall_ms) const;

  const Aes256Gcm::Key key_;
  const bool is_encrypted_;
  const std::string cookie_;  // the cookie's name

  // Signed-out sessions, as (expiry time, token id).
  std::set<std::pair<std::int64_t, std::string>> ended_;
  struct SignInLink {
    std::string code;
    std::int64_t until_ms = 0;
  };
  std::map<std::string, SignInLink, std::less<>> links_;  // pending sign-in links, keyed by token id
};

// Returns true if the request came from the console's own page (CSRF check). Another site cannot make a
// browser send the Meridian-Console header, which CORS forbids, or a false Sec-Fetch-Site.
bool is_request_from_console(const http::FieldList& request);

}  // namespace meridian::control

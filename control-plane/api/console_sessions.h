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

// Signs browsers in. A session is a cookie with a token's id and an expiry time, authenticated by a key. So
// no node remembers sessions: a restart ends none, and nodes with the same key accept each other's.
// A session has the rights of its token until it ends or the token is revoked. A node remembers only
// those that were ended at it before their time.
//
// A link signs in once. Only the node that has made it knows it. On the API's loop.
class ConsoleSessions {
 public:
  static constexpr std::int64_t kLifeMs = std::int64_t{12} * 3600 * 1000;
  static constexpr std::int64_t kLinkLifeMs = std::int64_t{5} * 60 * 1000;

  // `is_encrypted`: the connections use TLS, so that browsers must not send the cookie without it.
  ConsoleSessions(const Aes256Gcm::Key& key, bool is_encrypted);

  struct Session {
    std::string token;  // the token's id
    std::int64_t until_ms = 0;
  };
  // The number of ended sessions that are remembered. Beyond it those with the least time left are forgotten.
  static constexpr std::size_t kMaxEnded = 10'000;
  // A Set-Cookie field that begins a session, and one that ends it. `by_https`: the browser speaks TLS with a
  // proxy, and must not send the cookie without it either.
  std::string session_cookie_header(const Session& session, bool by_https = false) const;
  std::string clear_cookie_header() const;
  // The session of a request; nothing: it has none that is valid, or comes from another site.
  std::optional<Session> find(const http::FieldList& request, std::int64_t wall_ms) const;
  // Ends a session before its time, for this node.
  void sign_out(const Session& session, std::int64_t wall_ms);
  // Whether a session that was found is still valid.
  bool is_active(const Session& session, std::int64_t wall_ms) const;

  // Makes the code of a link, in place of an earlier one for the same token.
  std::string create_sign_in_code(const std::string& token, std::int64_t now_ms);
  // The token of a link, which is used up then; nothing: there is no such link.
  std::optional<std::string> redeem_sign_in_code(std::string_view code, std::int64_t now_ms);

 private:
  std::string encode_cookie_value(const Session& session) const;
  std::optional<Session> parse_cookie_value(std::string_view text, std::int64_t wall_ms) const;

  const Aes256Gcm::Key key_;
  const bool is_encrypted_;
  const std::string cookie_;  // the cookie's name
  // Sessions that were ended: until when they would have lasted, and their tokens.
  std::set<std::pair<std::int64_t, std::string>> ended_;
  struct SignInLink {
    std::string code;
    std::int64_t until_ms = 0;
  };
  std::map<std::string, SignInLink, std::less<>> links_;  // by token
};

// Whether a request was made by the console's own page. Another site can make a browser send neither this
// field, because no answer of the API allows it to (CORS), nor a false Sec-Fetch-Site.
bool is_from_console(const http::FieldList& request);

}  // namespace meridian::control

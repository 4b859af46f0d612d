#include "lib/http/fields/credential_names.h"

#include <algorithm>
#include <iterator>

#include "lib/http/message.h"
#include "lib/http/text/chars.h"

namespace meridian::http {
namespace {

// Headers that clients send without a login, although their names suggest a credential. The session IDs only
// correlate the requests of one playback or command in logs.
constexpr std::string_view kNonCredentialHeaders[] = {
    "npm-auth-type",          // npm: the preferred login method
    "npm-session",            // npm
    "X-NuGet-Session-Id",     // NuGet
    "X-Pub-Session-ID",       // Dart's pub
    "X-Playback-Session-Id",  // Apple's players
    "CMCD-Session",           // players with Common Media Client Data (CTA-5004)
    "Authority",              // HTTP/2's :authority, in requests copied from a browser
};

}  // namespace

bool is_credential_like_name(std::string_view name) {
  constexpr std::string_view kWords[] = {"token", "auth", "api-key", "apikey", "session"};
  bool has_word = false;
  for (std::size_t at = 0; at < name.size() && !has_word; ++at) {
    const char initial = to_lower(name[at]);
    if (initial != 't' && initial != 'a' && initial != 's') continue;
    has_word = std::ranges::any_of(kWords, [&](std::string_view word) {
      return equals_ignoring_case(name.substr(at, word.size()), word);
    });
  }
  const auto is_name = [name](std::string_view known) { return equals_ignoring_case(name, known); };
  return has_word &&
         std::none_of(std::begin(kNonCredentialHeaders), std::end(kNonCredentialHeaders), is_name);
}

}  // namespace meridian::http

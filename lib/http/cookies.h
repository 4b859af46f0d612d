#pragma once

#include <string>
#include <vector>

#include "lib/http/message.h"

// The cookies of a request (RFC 6265 section 4.2), and whether they make its response personal. `names` are
// patterns; see lib/http/pattern.h.
namespace meridian::http {

bool has_cookie(const FieldList& request, const std::vector<std::string>& names);
// Appends all cookies but those of these names, as the value of one Cookie field. False: there are none.
bool append_cookies_without(const std::vector<std::string>& names, const FieldList& request, std::string& to);

// The fields by which an app identifies its visitors.
inline constexpr FieldSet kCredentialFields = {FieldId::kAuthorization, FieldId::kCookie};
// Whether the answer may be for this client alone although nothing says so: the request has credentials, or a
// cookie other than the `ignored` ones.
bool has_credentials(const FieldList& request, const std::vector<std::string>& ignored);
inline bool may_be_personal(const FieldList& request, const std::vector<std::string>& ignored) {
  return request.present_ids().intersects(kCredentialFields) && has_credentials(request, ignored);
}

// Whether another field looks like a credential by its name, as X-Api-Key and PRIVATE-TOKEN.
bool has_token_header(const FieldList& request);

}  // namespace meridian::http

#include "lib/http/cookies.h"

#include <algorithm>
#include <string_view>

#include "lib/http/chars.h"
#include "lib/http/credential_names.h"
#include "lib/http/pattern.h"

namespace meridian::http {
namespace {

// Calls `fn` with each "name=value" cookie until it returns false.
template <class Fn>
void for_each_cookie(const FieldList& request, const Fn& fn) {
  if (!request.has(FieldId::kCookie)) return;
  for (const Field& field : request) {
    if (field.id != FieldId::kCookie) continue;
    for (std::size_t at = 0; at < field.value.size();) {
      const std::size_t end = std::min(field.value.find(';', at), field.value.size());
      const std::string_view cookie = trim(field.value.substr(at, end - at));
      if (!cookie.empty() && !fn(cookie)) return;
      at = end + 1;
    }
  }
}

bool is_named(std::string_view cookie, const std::vector<std::string>& names) {
  const std::string_view name = trim(cookie.substr(0, cookie.find('=')));
  return std::any_of(names.begin(), names.end(),
                     [&](const std::string& pattern) { return matches_pattern(pattern, name); });
}

}  // namespace

bool has_cookie(const FieldList& request, const std::vector<std::string>& names) {
  bool found = false;
  for_each_cookie(request, [&](std::string_view cookie) { return !(found = is_named(cookie, names)); });
  return found;
}

bool append_cookies_without(const std::vector<std::string>& names, const FieldList& request,
                            std::string& to) {
  const std::size_t begin = to.size();
  for_each_cookie(request, [&](std::string_view cookie) {
    if (is_named(cookie, names)) return true;
    if (to.size() > begin) to += "; ";
    to += cookie;
    return true;
  });
  return to.size() > begin;
}

bool has_credentials(const FieldList& request, const std::vector<std::string>& ignored) {
  bool found = request.has(FieldId::kAuthorization);
  if (found) return true;
  for_each_cookie(request, [&](std::string_view cookie) { return !(found = !is_named(cookie, ignored)); });
  return found;
}

bool has_credential_like_header(const FieldList& request) {
  return std::any_of(request.begin(), request.end(), [](const Field& field) {
    return field.id == FieldId::kOther && is_credential_like_name(field.name);
  });
}

}  // namespace meridian::http

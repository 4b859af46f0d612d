#include "config/rules/template_place.h"

#include <algorithm>
#include <string>

#include "config/rules/header_edits.h"
#include "lib/http/h1/http1.h"
#include "lib/http/text/chars.h"

namespace meridian::config {

TemplatePlace place_of_header_value(std::string_view name, std::string_view value) {
  using enum TemplatePlace;
  constexpr std::pair<TemplatePlace, std::string_view> kHeaders[] = {
      {kRedirect, "Location, Content-Location"},
      {kCookie, "Cookie, Set-Cookie"},
      {kRefresh, "Refresh"},
      {kPolicy, "Content-Security-Policy, Content-Security-Policy-Report-Only"},
      {kList,
       "Accept, Accept-Language, Access-Control-Allow-Headers, Access-Control-Allow-Methods, "
       "Access-Control-Allow-Origin, Access-Control-Expose-Headers, Allow, Alt-Svc, Baggage, Cache-Control, "
       "CDN-Cache-Control, Clear-Site-Data, Content-Disposition, Content-Language, Content-Type, Link, "
       "Permissions-Policy, Prefer, Referrer-Policy, Reporting-Endpoints, Server-Timing, "
       "Strict-Transport-Security, Surrogate-Control, Timing-Allow-Origin, Vary, WWW-Authenticate, "
       "X-Frame-Options, X-Robots-Tag"}};
  for (const auto& [place, names] : kHeaders) {
    if (http::list_contains(names, name)) return place;
  }
  int depth = 0;
  for (const char c : value) {
    depth += int{c == '{'} - int{c == '}'};
    if (depth <= 0 && (c == ',' || c == ';')) return kParameters;
  }
  return value.starts_with("{\"") ? kParameters : kHeader;
}

TemplatePlace place_of_body(std::string_view header_lines, bool is_fragment) {
  using enum TemplatePlace;
  std::string type;
  for_each_header_line(header_lines, [&](std::string_view name, std::string_view line) {
    if (http::equals_ignoring_case(name, "Content-Type"))
      type.append(type.empty() ? "" : ",").append(line.substr(name.size() + 1));
  });
  // Clients differ in which of several types they choose.
  if (type.find(',') != std::string::npos) return kOpaque;
  type = std::string(http::trim(std::string_view(type).substr(0, type.find_first_of(";\r"))));
  std::ranges::transform(type, type.begin(), http::to_lower);
  const auto has = [&](std::string_view part) { return type.find(part) != std::string::npos; };
  if (type.ends_with("xml") || type.ends_with("/xsl")) return is_fragment ? kMarkup : kXml;
  // A browser guesses the type if it is missing or unknown.
  if (has("html") || has("xml") || !has("/") || has("unknown") || has("*")) return kMarkup;
  if (has("script")) return kScript;
  if (has("json")) return kJson;
  if (has("css")) return kStyle;
  if (has("urlencoded") || has("csv") || has("multipart")) return kOpaque;
  if (is_fragment) return kMarkup;
  return type == "text/plain" ? kText : kOtherText;
}

}  // namespace meridian::config

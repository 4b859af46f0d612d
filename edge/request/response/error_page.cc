#include "edge/request/response/error_page.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "config/rules/value_escaper.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kPage = R"(<!doctype html>
<html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>{status} {reason}</title>
<style>body{font:16px/1.5 system-ui,sans-serif;max-width:40rem;margin:12vh auto;padding:0 1.5rem;color:#223}
h1{font-size:1.4rem;margin-bottom:.2rem}p{margin:.4rem 0}small{color:#667}b{font-weight:600}</style></head>
<body><h1>{status} {reason}</h1><p>{message}.</p><p>The failure is on the side of the <b>{side}</b>.</p>
<p><small>Request id {request_id}</small></p></body></html>
)";

constexpr std::string_view kText = "{status} {reason}\n{message} (side: {side}, request id: {request_id})\n";

std::string capitalized(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - ('a' - 'A'));
  return text;
}

}  // namespace

std::string ErrorPage::body(config::TemplatePlace place) const {
  std::string out;
  // The built-in text has no strings or selectors for which a value could be escaped.
  const bool is_code = place == config::TemplatePlace::kJson || place == config::TemplatePlace::kScript ||
                       place == config::TemplatePlace::kStyle;
  config::ValueEscaper escaper(is_code && text == kText ? config::TemplatePlace::kOtherText : place, out);
  for (std::string_view rest = text; !rest.empty();) {
    const auto* const known =
        std::ranges::find_if(values, [rest](const auto& each) { return rest.starts_with(each.first); });
    const std::string_view piece = known != values.end() ? known->first : rest.substr(0, rest.find('{', 1));
    if (known != values.end())
      escaper.append({known->second});
    else
      out.append(piece);
    rest.remove_prefix(piece.size());
  }
  return out;
}

std::string client_error_message(const Error& error) {
  if (error.source != ErrorSource::kOrigin) return error.context;
  switch (error.code) {
    case ErrorCode::kTimeout:
      return "the origin did not answer in time";
    case ErrorCode::kRefused:
      return "the origin refused the connection";
    case ErrorCode::kClosed:
      return "the origin closed the connection before it answered";
    case ErrorCode::kUnresolved:
      return "the origin's host name does not resolve";
    case ErrorCode::kTls:
      return "the TLS handshake with the origin failed";
    case ErrorCode::kInvalid:
      return "the origin's response is not valid HTTP";
    case ErrorCode::kTooLarge:
      return "the header of the origin's response is too large";
    case ErrorCode::kUnavailable:
      return "no origin is available now";
    default:
      return "the origin failed";
  }
}

ErrorPage make_error_page(int status, const Error& error, const std::string& request_id,
                          const http::FieldList& request, const Site* site) {
  std::string accept;
  const bool html =
      http::list_contains(request.combined_value(http::FieldId::kAccept, accept), "text/html") ||
      request.value(http::FieldId::kAccept).find("text/html") != std::string_view::npos;
  ErrorPage made;
  made.values = {{{"{status}", std::to_string(status)},
                  {"{reason}", std::string(http::reason_phrase(status))},
                  {"{side}", std::string(name_of(error.source))},
                  {"{message}", capitalized(client_error_message(error))},
                  {"{request_id}", request_id}}};
  std::string_view page = html ? kPage : kText;
  if (html && site != nullptr) {
    const auto own = site->error_pages.find(status);
    const auto any = site->error_pages.find(status / 100);
    if (own != site->error_pages.end())
      page = own->second;
    else if (any != site->error_pages.end())
      page = any->second;
  }
  if (site == nullptr || site->config.error_pages.enabled) made.text = page;
  http::append_field(made.block, "Content-Type",
                     html ? "text/html; charset=utf-8" : "text/plain; charset=utf-8");
  http::append_field(made.block, "Cache-Control", "no-store");
  http::append_field(made.block, "X-Request-ID", request_id);
  if (status == 503) http::append_field(made.block, "Retry-After", "5");
  return made;
}

std::string allow_header_value(const Site* site) {
  if (site == nullptr || site->config.methods.empty()) return "GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS";
  std::string list;
  for (const std::string& method : site->config.methods) {
    if (!list.empty()) list.append(", ");
    list.append(method);
  }
  return list;
}

stats::Side fault_label_for_error_source(ErrorSource source) {
  switch (source) {
    case ErrorSource::kClient:
      return stats::Side::kClient;
    case ErrorSource::kOrigin:
      return stats::Side::kOrigin;
    case ErrorSource::kEdge:
    case ErrorSource::kOperator:
      break;
  }
  return stats::Side::kEdge;
}

// RFC 9110 section 15.6: 502 if the origin fails, 504 if it is too slow, 503 if the edge declines to contact
// it now.
int http_status_for_error(const Error& error) {
  switch (error.code) {
    case ErrorCode::kTimeout:
      return 504;
    case ErrorCode::kUnavailable:
      return 503;
    case ErrorCode::kRefused:
      return error.source == ErrorSource::kOrigin ? 502 : 503;
    case ErrorCode::kTooLarge:
      return error.source == ErrorSource::kClient ? 413 : 502;
    case ErrorCode::kInvalid:
      return error.source == ErrorSource::kClient ? 400 : 502;
    default:
      return 502;
  }
}

}  // namespace meridian::edge

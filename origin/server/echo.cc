#include "origin/server/echo.h"

#include <cinttypes>
#include <cstdio>

#include "lib/wire/json.h"
#include "lib/wire/json_format.h"

namespace meridian::origin {

std::string format_request_as_json(const http::RequestHead& head, std::string_view peer,
                                   const BodyDigest& body) {
  char digest[17];
  std::snprintf(digest, sizeof digest, "%016" PRIx64, body.fnv1a64);
  std::string text;
  wire::JsonWriter json(text);
  json.begin_object();
  json.key("method").string(head.method_name);
  json.key("target").string(head.path);
  json.key("version").string(http::version_name(head.version));
  json.key("authority").string(head.authority);
  json.key("peer").string(peer);
  json.key("headers").begin_array();
  // Invalid UTF-8 in header values is written as replacement characters.
  for (const http::Field& field : head.fields)
    json.begin_array().string(field.name).string(field.value).end_array();
  json.end_array();
  json.key("body_bytes").number(body.bytes);
  json.key("body_fnv1a64").string(digest);
  json.end_object();
  return wire::pretty_print_json(text) + "\n";
}

}  // namespace meridian::origin

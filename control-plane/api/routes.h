#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "control-plane/log/tokens.h"
#include "lib/http/message.h"

namespace meridian::control {

// The routes of routes.def.
enum class RouteId : std::uint8_t {
#define ROUTE(id, group, method, path, access, body, summary) id,
#include "control-plane/api/routes.def"
#undef ROUTE
};

// Routes that one class answers.
enum class RouteGroup : std::uint8_t {
  kNode,
  kLog,
  kPurges,
  kReceipts,
  kTokens,
  kConfig,
  kEdges,
  kBackup,
  kRegions,
  kSteering,
  kTargets,
  kLive,
  kConsole,
  kOverview,
  kTraffic,
  kCertificates,
  kObservers
};
inline constexpr std::size_t kRouteGroups = 17;

// The callers that may use a route.
struct RouteAccess {
  std::optional<Role> role;  // the least role of a token; nothing: tokens are not accepted
  bool edges = false;        // whether edges may use it, with their certificates
  // Whether site-scoped tokens may use it. The handler must then leave out everything about other sites.
  bool site_tokens = false;
  bool is_public() const { return !role && !edges; }
};
// "viewer", "edge", "viewer or edge", "open".
std::string describe_access(const RouteAccess& access);

struct Route {
  RouteId id;
  RouteGroup group;
  http::Method method;
  std::string_view path;
  RouteAccess access;
  std::size_t max_body_bytes;  // 0: a body is not read
  std::string_view summary;
};
std::span<const Route> all_routes();

// The route of a request with the text in the place of {id}; or else the methods that the path allows, ""
// when there is no such path.
struct RouteMatch {
  const Route* route = nullptr;
  std::string id;
  std::string allowed;
};
RouteMatch find_route(http::Method method, std::string_view path);

// The value of a name in a query (application/x-www-form-urlencoded, without '+' for a space); nothing when
// the name is absent, "" when it has no value. Broken: the name comes twice, or an escape is malformed.
struct QueryParam {
  std::optional<std::string> value;
  bool is_malformed = false;
};
QueryParam query_value(std::string_view query, std::string_view name);

// All names of a query with their values; nothing when a name comes twice, or an escape is malformed.
std::optional<std::map<std::string, std::string>> query_values(std::string_view query);

// A number in a query; nothing when the name is absent. Broken: the value is not a number.
struct QueryNumber {
  std::optional<std::uint64_t> value;
  bool is_malformed = false;
};
QueryNumber query_number(std::string_view query, std::string_view name);

}  // namespace meridian::control

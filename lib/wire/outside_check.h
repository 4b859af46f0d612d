#pragma once

#include <string_view>

// The request of an outside check, and its answer:
//
//   OPTIONS /.well-known/meridian/health?check HTTP/1.1       HTTP/1.1 200 OK
//   Host: shop.example                                        Meridian-Check: served
//   Max-Forwards: 0
//
// A release without outside checks answers such a request itself because of Max-Forwards (RFC 9110 section
// 7.6.2), or with 421 if no site has the host. So the request never reaches an origin.
namespace meridian::wire {

inline constexpr std::string_view kCheckTarget = "/.well-known/meridian/health?check";
// Also asks the edge for the status of the site's `outside_check.path`. The request cannot name the path, and
// the answer has nothing but the status, so that a client cannot use a check to fetch content unnoticed.
inline constexpr std::string_view kCheckTargetWithPath = "/.well-known/meridian/health?check=path";

inline constexpr std::string_view kCheckField = "Meridian-Check";
// The values of kCheckField.
inline constexpr std::string_view kCheckServed = "served";
inline constexpr std::string_view kCheckUnknownHost = "unknown-host";
inline constexpr std::string_view kCheckNotReady = "not-ready";  // shutting down, or without a configuration
inline constexpr std::string_view kCheckPathTimeout = "path-timeout";
inline constexpr std::string_view kCheckPathStatus = "path-status=";  // followed by the failing status

}  // namespace meridian::wire

#pragma once

#include <string>
#include <string_view>

// The messages of gRPC's health checking protocol (grpc.health.v1), as pure functions.
namespace meridian::upstream {

inline constexpr std::string_view kGrpcHealthPath = "/grpc.health.v1.Health/Check";

// The body of a call that asks about this service. Empty: about the whole server.
std::string grpc_health_request_body(std::string_view service);
// Whether the body of the answer says SERVING.
bool is_grpc_status_serving(std::string_view body);

}  // namespace meridian::upstream

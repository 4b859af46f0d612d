#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/message.h"
#include "lib/stats/labels.h"

// The parts of gRPC that a proxy must know ("gRPC over HTTP2" of the gRPC project), as pure functions.
namespace meridian::http {

// The values are gRPC's numbers.
using GrpcCode = stats::GrpcCode;

inline constexpr std::string_view kGrpcType = "application/grpc";
inline constexpr std::string_view kGrpcTimeoutField = "grpc-timeout";

// `type` is the value of Content-Type. gRPC-Web is ordinary HTTP, and has another type.
bool is_grpc_type(std::string_view type);
// A POST over HTTP/2 with that type.
bool is_grpc_call(const RequestHead& request);

// The value of grpc-timeout in milliseconds, rounded up. Returns nullopt if the value is malformed.
std::optional<std::int64_t> parse_grpc_timeout(std::string_view value);
// The reverse, in the finest unit from milliseconds on that has room for it. `ms` is not negative.
std::string format_grpc_timeout(std::int64_t ms);

// The code in grpc-status. Returns nullopt if there is no such field, and kUnknown if its value is not a
// code.
std::optional<GrpcCode> parse_grpc_status(const FieldList& fields);
// The code for a refusal with this status of HTTP.
GrpcCode grpc_code_for_status(int status);
// Appends grpc-status and grpc-message.
void append_grpc_status(GrpcCode code, std::string_view message, std::string& block);

}  // namespace meridian::http

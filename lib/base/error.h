#pragma once

#include <string>
#include <string_view>
#include <utility>

namespace meridian {

// The kind of failure, which determines how it is handled. Logs and metrics use these names.
enum class ErrorCode : unsigned char {
  kInvalid,      // malformed input, or input that violates a rule
  kTooLarge,     // a size or count limit was reached
  kTimeout,      // a deadline passed
  kRefused,      // connection refused, circuit breaker open or queue full
  kClosed,       // the peer closed the connection prematurely
  kUnresolved,   // name resolution found no address
  kTls,          // TLS handshake or certificate error
  kIo,           // a system call failed
  kUnavailable,  // no server or resource is currently available
  kNotFound,
  kCancelled,
};

// The party that caused an error. Shown on error pages and used in retry decisions.
enum class ErrorSource : unsigned char { kClient, kEdge, kOrigin, kOperator };

std::string_view name_of(ErrorCode code);
std::string_view name_of(ErrorSource source);

struct Error {
  ErrorCode code = ErrorCode::kInvalid;
  ErrorSource source = ErrorSource::kEdge;
  bool retryable = false;
  std::string context;  // one sentence for the operator, such as "cannot read FILE"
};

}  // namespace meridian

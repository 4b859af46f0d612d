#pragma once

#include "lib/base/error.h"
#include "lib/base/expected.h"

namespace meridian {

// A value or a recoverable error. Mark every function that returns a Result [[nodiscard]].
template <class T>
using Result = Expected<T, Error>;

using Failure = Unexpected<Error>;

inline Failure fail(ErrorCode code, ErrorSource source, std::string context, bool retryable = false) {
  return Failure(Error{code, source, retryable, std::move(context)});
}

}  // namespace meridian

#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "edge/request/step.h"
#include "lib/base/error.h"

namespace meridian::edge {

// The error response that a request step has chosen, which Step::kRefuse then sends.
class Rejection {
 public:
  Step reject(int status, Error error) {
    status_ = status;
    error_ = std::move(error);
    return Step::kRefuse;
  }
  // `reason` is a token of docs/reference/reasons.md. It replaces the name of the error code in Cache-Status.
  void set_reason(std::string_view reason) { reason_ = reason; }
  // Returns the extra header lines of the error response.
  std::string& header_lines() { return header_lines_; }
  const std::string& header_lines() const { return header_lines_; }

  int status() const { return status_; }
  const Error& error() const { return error_; }
  std::string_view reason() const { return reason_; }
  void reset() {
    header_lines_.clear();
    status_ = 0;
    reason_ = {};
  }

 private:
  int status_ = 0;
  Error error_;
  std::string_view reason_;
  std::string header_lines_;
};

}  // namespace meridian::edge

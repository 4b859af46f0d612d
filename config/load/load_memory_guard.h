#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "lib/base/result.h"

namespace meridian::config {

// While it exists, stops the loading of a configuration on its thread when the memory runs out. Unlike a
// WorkBudget, this depends on the machine and the moment, so the failure must not be cached.
class LoadMemoryGuard {
 public:
  // Measures the memory, and returns true if so many further bytes fit. If it is empty, everything fits.
  using Check = std::function<bool(std::uint64_t)>;
  static constexpr const char* kMessage =
      "the configuration does not fit the spare memory of this edge; remove rules or sites, or add memory";

  explicit LoadMemoryGuard(Check check) : check_(std::move(check)), outer_(std::exchange(current(), this)) {}
  ~LoadMemoryGuard() { current() = outer_; }
  LoadMemoryGuard(const LoadMemoryGuard&) = delete;
  LoadMemoryGuard& operator=(const LoadMemoryGuard&) = delete;

  // Loaders call this with an estimate before they allocate, and report kMessage if it returns false.
  static bool may_allocate(std::uint64_t bytes) { return !is_active() || current()->admit(bytes); }
  static bool is_active() { return current() != nullptr; }
  static Failure failure() { return fail(ErrorCode::kTooLarge, ErrorSource::kOperator, kMessage); }
  bool is_exhausted() const { return is_exhausted_; }

 private:
  static constexpr std::uint64_t kStepBytes = 2U << 20U;

  static LoadMemoryGuard*& current() {
    static constinit thread_local LoadMemoryGuard* guard = nullptr;
    return guard;
  }
  // The first step is free, so that an edge without spare memory still accepts a small configuration.
  bool admit(std::uint64_t bytes) {
    unchecked_bytes_ += bytes;
    if (unchecked_bytes_ >= kStepBytes && !is_exhausted_ && check_) {
      unchecked_bytes_ = 0;
      is_exhausted_ = !check_(bytes);
    }
    return !is_exhausted_;
  }

  const Check check_;
  LoadMemoryGuard* const outer_;
  std::uint64_t unchecked_bytes_ = 0;
  bool is_exhausted_ = false;
};

}  // namespace meridian::config

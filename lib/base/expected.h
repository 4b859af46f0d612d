#pragma once

#include <new>
#include <type_traits>
#include <utility>

#include "lib/base/check.h"

// The part of C++23's std::expected that Meridian uses. Debian's tl::expected 1.0 does not fit a build
// without exceptions: there it copies in a move assignment, and value() of a failure is undefined.
namespace meridian {

// Wraps an error so that it converts to a failed Expected.
template <class E>
class Unexpected {
 public:
  explicit Unexpected(E error) : error_(std::move(error)) {}

  const E& error() const& { return error_; }
  E&& error() && { return std::move(error_); }

 private:
  E error_;
};

template <class T, class E>
class Expected;

// True if T is an Expected or an Unexpected. The ValueFor concept uses this to forbid constructing an
// Expected's value from such a type. Otherwise a failed Expected could convert through operator bool into a
// successful Expected<bool, E> that holds `false`.
template <class T>
inline constexpr bool kIsExpectedType = false;
template <class E>
inline constexpr bool kIsExpectedType<Unexpected<E>> = true;
template <class T, class E>
inline constexpr bool kIsExpectedType<Expected<T, E>> = true;

template <class U, class T>
concept ValueFor = !kIsExpectedType<std::remove_cvref_t<U>> && std::is_convertible_v<U, T>;

// Holds a value or an error. `*` and `->` require a value and error() requires an error; only value() checks.
template <class T, class E>
class Expected {
 public:
  Expected() : value_(), has_value_(true) {}
  template <ValueFor<T> U = T>
  Expected(U&& value)  // NOLINT(bugprone-forwarding-reference-overload): ValueFor excludes copies
      : value_(std::forward<U>(value)), has_value_(true) {}
  Expected(const Unexpected<E>& failure) : error_(failure.error()), has_value_(false) {}
  Expected(Unexpected<E>&& failure) : error_(std::move(failure).error()), has_value_(false) {}

  Expected(const Expected& other) : has_value_(other.has_value_) {
    if (has_value_) {
      new (&value_) T(other.value_);
    } else {
      new (&error_) E(other.error_);
    }
  }
  Expected(Expected&& other) noexcept : has_value_(other.has_value_) {
    if (has_value_) {
      new (&value_) T(std::move(other.value_));
    } else {
      new (&error_) E(std::move(other.error_));
    }
  }
  // Takes `other` by value, because it may be a subobject of *this.
  Expected& operator=(Expected other) noexcept {
    this->~Expected();
    new (this) Expected(std::move(other));
    return *this;
  }
  ~Expected() {
    if (has_value_) {
      value_.~T();
    } else {
      error_.~E();
    }
  }

  bool has_value() const { return has_value_; }
  explicit operator bool() const { return has_value_; }
  bool operator==(const T& value) const { return has_value_ && value_ == value; }

  T& operator*() & { return value_; }
  const T& operator*() const& { return value_; }
  T&& operator*() && { return std::move(value_); }
  T* operator->() { return &value_; }
  const T* operator->() const { return &value_; }

  // Returns the value. If there is an error instead, prints its context and aborts the process.
  T& value() & {
    check_has_value();
    return value_;
  }
  const T& value() const& {
    check_has_value();
    return value_;
  }
  T&& value() && { return std::move(value()); }
  T value_or(T otherwise) const& { return has_value_ ? value_ : std::move(otherwise); }
  T value_or(T otherwise) && { return has_value_ ? std::move(value_) : std::move(otherwise); }

  E& error() & { return error_; }
  const E& error() const& { return error_; }
  E&& error() && { return std::move(error_); }

 private:
  void check_has_value() const {
    if constexpr (requires { error_.context; }) {
      if (!has_value_) check_failed(error_.context.c_str(), __FILE__, __LINE__);
    }
    CHECK(has_value_);
  }

  union {
    T value_;
    E error_;
  };
  bool has_value_;
};

// Specialization that holds either success, without a value, or an error.
template <class E>
class Expected<void, E> {
 public:
  Expected() = default;
  Expected(Unexpected<E> failure) : outcome_(std::move(failure)) {}

  bool has_value() const { return outcome_.has_value(); }
  explicit operator bool() const { return outcome_.has_value(); }

  E& error() & { return outcome_.error(); }
  const E& error() const& { return outcome_.error(); }
  E&& error() && { return std::move(outcome_).error(); }

 private:
  struct Success {};
  Expected<Success, E> outcome_;
};

}  // namespace meridian

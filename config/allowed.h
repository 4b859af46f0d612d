#pragma once

#include <string>

namespace meridian::config {

// The values that a parameter accepts, beyond its kind. The tables make them with the functions below.
struct ValueConstraints {
  bool required = false;     // the key must be there
  bool may_be_empty = true;  // for kinds of text
  bool bounded = false;
  double min_value = 0;
  double max_value = 0;
};

constexpr ValueConstraints any() { return {}; }
constexpr ValueConstraints required() { return {.required = true, .may_be_empty = false}; }
constexpr ValueConstraints not_empty() { return {.may_be_empty = false}; }
template <class A, class B>
constexpr ValueConstraints between(A min_value, B max_value) {
  return {.bounded = true,
          .min_value = static_cast<double>(min_value),
          .max_value = static_cast<double>(max_value)};
}
template <class A, class B>
constexpr ValueConstraints required_between(A min_value, B max_value) {
  ValueConstraints allowed = between(min_value, max_value);
  allowed.required = true;
  return allowed;
}

}  // namespace meridian::config

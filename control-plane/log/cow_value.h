#pragma once

#include <memory>
#include <utility>

namespace meridian::control {

// A copy-on-write value: copies share it until their first modification. Copy only a value that no longer
// changes; see CowList.
template <class T>
class CowValue {
 public:
  CowValue() : value_(std::make_shared<T>()) {}
  explicit CowValue(T value) : value_(std::make_shared<T>(std::move(value))), owns_(true) {}
  CowValue(const CowValue& other) : value_(other.value_) {}
  CowValue& operator=(const CowValue& other) {
    if (this != &other) *this = CowValue(other);
    return *this;
  }
  CowValue(CowValue&&) noexcept = default;
  CowValue& operator=(CowValue&&) noexcept = default;

  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }
  // Returns a mutable reference, cloning the value first if it is shared.
  T& mutable_value() {
    if (!std::exchange(owns_, true)) value_ = std::make_shared<T>(*value_);
    return *value_;
  }

 private:
  std::shared_ptr<T> value_;
  bool owns_ = false;  // true if no other copy shares the value
};

}  // namespace meridian::control

#include "lib/base/work_budget.h"

namespace meridian {

bool WorkBudget::exceed(const char* activity) {
  activity_ = activity;
  spent_ = limit_;
  place_.clear();
  return false;
}

void WorkBudget::set_place(std::string_view place) {
  constexpr std::size_t kMaxPlaceBytes = 120;
  if (place_.empty()) place_ = place.substr(0, kMaxPlaceBytes);
}

std::string WorkBudget::describe(std::string_view owner) const {
  std::string text = "the work budget of ";
  text.append(owner).append(" is exceeded by ").append(activity_);
  return place_.empty() ? text : text.append(" at ").append(place_);
}

}  // namespace meridian

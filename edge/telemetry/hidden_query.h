#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace meridian::edge {

// Query parameters whose values must not be shown. Immutable; any thread.
class HiddenQuery {
 public:
  static constexpr std::string_view kInstead = "***";

  // Names are compared without regard to case.
  explicit HiddenQuery(std::vector<std::string> names);

  // The url, or the target of a request, as it may be shown. A view of `url` itself where nothing has to be
  // hidden, else of `memory`.
  std::string_view shown(std::string_view url, std::string& memory) const {
    return names_.empty() ? url : without_values(url, memory);
  }

 private:
  std::string_view without_values(std::string_view url, std::string& memory) const;
  bool is_hidden(std::string_view name) const;

  std::vector<std::string> names_;  // in small letters
};

}  // namespace meridian::edge

#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace meridian::edge {

// Query parameters whose values must not be shown. Immutable; any thread.
class QueryRedactor {
 public:
  static constexpr std::string_view kPlaceholder = "***";

  // Names are compared without regard to case.
  explicit QueryRedactor(std::vector<std::string> names);

  // The url, or the target of a request, as it may be shown. A view of `url` itself where nothing has to be
  // hidden, else of `memory`.
  std::string_view redact(std::string_view url, std::string& memory) const {
    return names_.empty() ? url : replace_values(url, memory);
  }

 private:
  std::string_view replace_values(std::string_view url, std::string& memory) const;
  bool is_sensitive(std::string_view name) const;

  std::vector<std::string> names_;  // in small letters
};

}  // namespace meridian::edge

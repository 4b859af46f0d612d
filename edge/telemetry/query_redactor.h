#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace meridian::edge {

// Redacts the values of sensitive query parameters in URLs. Immutable and thread-safe.
class QueryRedactor {
 public:
  static constexpr std::string_view kPlaceholder = "***";

  // Parameter names are matched case-insensitively.
  explicit QueryRedactor(std::vector<std::string> names);

  // Returns the URL or request target with sensitive values redacted. The result points into `url` if nothing
  // was redacted, else into `memory`.
  std::string_view redact(std::string_view url, std::string& memory) const {
    return names_.empty() ? url : replace_values(url, memory);
  }

 private:
  std::string_view replace_values(std::string_view url, std::string& memory) const;
  bool is_sensitive(std::string_view name) const;

  std::vector<std::string> names_;  // lower-case parameter names
};

}  // namespace meridian::edge

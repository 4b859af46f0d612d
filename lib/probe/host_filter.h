#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace meridian::probe {

// A Bloom filter of the host patterns that an edge serves, written as in the configuration: "shop.example",
// "*.shop.example" or "*". It never omits a pattern that was added. With 10,000 patterns, it contains about
// one in 70,000 of the others too.
class HostFilter {
 public:
  static constexpr std::size_t kBytes = 32 * 1024;

  // Returns nullopt unless there are kBytes.
  static std::optional<HostFilter> from_bytes(std::string_view bytes);
  const std::string& bytes() const { return bits_; }

  void add(std::string_view pattern);
  void add_all_patterns() { bits_.assign(kBytes, '\xff'); }
  bool may_contain(std::string_view pattern) const;

 private:
  std::string bits_ = std::string(kBytes, '\0');
};

}  // namespace meridian::probe

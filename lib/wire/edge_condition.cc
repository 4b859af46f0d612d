#include "lib/wire/edge_condition.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace meridian::wire {

std::string serialize(const EdgeHealthHeader& condition) {
  std::string text;
  const auto add = [&text](std::string_view word) { text.append(text.empty() ? "" : " ").append(word); };
  if (condition.is_draining) add("draining");
  for (const std::uint64_t token : condition.failing_sites) {
    std::array<char, 16> digits{};
    const char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), token, 16).ptr;
    add({digits.data(), static_cast<std::size_t>(end - digits.data())});
  }
  return text;
}

EdgeHealthHeader parse_edge_condition(std::string_view text) {
  EdgeHealthHeader condition;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    condition.is_draining = condition.is_draining || word == "draining";
    std::uint64_t token = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), token, 16);
    const bool is_token = error == std::errc() && end == word.data() + word.size();
    if (is_token && condition.failing_sites.size() < EdgeHealthHeader::kMaxSites)
      condition.failing_sites.push_back(token);
  }
  return condition;
}

}  // namespace meridian::wire

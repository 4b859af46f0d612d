#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/result.h"

namespace meridian::cli {

// The clients of an edge's access log, in either of its formats.
class AccessLogClients {
 public:
  static constexpr std::size_t kMaxClients = 5'000'000;

  // `file`: "-" stands for standard input.
  [[nodiscard]] static Result<AccessLogClients> read(const std::string& file);

  // Requests by client and site. A log in the combined format names no sites.
  const std::map<std::pair<std::string, std::string>, std::uint64_t>& requests() const { return requests_; }
  // Lines that name no client.
  std::uint64_t skipped_lines() const { return skipped_; }

 private:
  void add_line(std::string_view line);

  std::map<std::pair<std::string, std::string>, std::uint64_t> requests_;
  std::uint64_t skipped_ = 0;
};

}  // namespace meridian::cli

#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/processors.h"

namespace meridian::replay {

// The command line of meridian-replay.
struct Options {
  std::vector<std::string> files;
  std::vector<std::string> mixes;
  std::vector<std::string> sizes;
  std::vector<std::string> policies;
  std::vector<std::string> admissions;
  std::string ram = "1%";
  std::string ssd;
  std::string write_budget;
  std::vector<double> promotion_windows;
  std::string json_file;
  std::string svg_file;
  std::string bars_file = "bench/bars.json";
  std::uint64_t seed = 1;
  std::uint32_t objects = 200'000;
  std::size_t requests = 4'000'000;
  std::uint32_t ttl_s = 0;
  double warm_up_share = 0.2;
  double max_object_share = 0.1;
  unsigned jobs = available_processors();
  bool quick = false;
  bool check = false;
};

// Returns an exit status when it has printed the help or an error, and the program has nothing more to do.
std::optional<int> parse_command_line(int argc, const char* const* argv, Options& options);

}  // namespace meridian::replay

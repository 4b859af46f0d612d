#include "bench/replay/options.h"

#include <CLI/CLI.hpp>

#include "lib/base/version.h"

namespace meridian::replay {

std::optional<int> parse_command_line(int argc, const char* const* argv, Options& options) {
  CLI::App app(
      "Replays an access log through the edge's cache policies, and through other policies for comparison.",
      "meridian-replay");
  app.set_version_flag("--version", format_version_line("meridian-replay"));
  app.add_option("files", options.files,
                 "access logs (JSON or combined), or lines `time key size [ttl]`; -: standard input; "
                 "without files: generated streams");
  app.add_option("--mix", options.mixes, "replay only this generated stream, such as cdn; repeatable");
  app.add_option("--seed", options.seed, "seed of the generated streams")->capture_default_str();
  app.add_option("--objects", options.objects, "number of popular objects in the generated streams")
      ->capture_default_str()
      ->check(CLI::Range(100U, 50'000'000U));
  app.add_option("--requests", options.requests, "number of requests in each generated stream")
      ->capture_default_str()
      ->check(CLI::Range(std::size_t{1000}, std::size_t{4'000'000'000U}));
  app.add_flag("--quick", options.quick, "use 50,000 objects and a million requests");
  app.add_option("--sizes", options.sizes,
                 "cache sizes, each a share of the working set (1%) or a size (64MiB); default: 0.1%,1%,10%")
      ->delimiter(',');
  app.add_option("--policies", options.policies, "compare only these policies")->delimiter(',');
  app.add_option("--max-object-share", options.max_object_share,
                 "largest object that a cache keeps, as a share of its size")
      ->capture_default_str()
      ->check(CLI::Range(0.0001, 1.0));
  app.add_option("--ttl", options.ttl_s,
                 "lifetime in seconds of objects for which the log has none; 0: no limit");
  app.add_option("--warm-up", options.warm_up_share,
                 "share of the requests that fill the caches and are not counted")
      ->capture_default_str()
      ->check(CLI::Range(0.0, 0.9));
  app.add_option("--ssd", options.ssd, "also try RAM and an SSD of this size, with each admission policy");
  app.add_option("--ram", options.ram, "size of RAM before the SSD")->capture_default_str();
  app.add_option("--admission", options.admissions,
                 "admission policies to compare: all, second-hit, frequency, size-aware")
      ->delimiter(',')
      ->check(CLI::IsMember({"all", "second-hit", "frequency", "size-aware"}));
  app.add_option("--write-budget", options.write_budget,
                 "bytes that may be written to SSD in a day, such as 500GB");
  app.add_option("--promotion", options.promotion_windows,
                 "copy an object from SSD to RAM when SSD serves it again within this share of RAM's size; "
                 "default: 0.25")
      ->delimiter(',')
      ->check(CLI::Range(0.0, 1e6));
  app.add_option("--jobs", options.jobs, "number of threads")
      ->capture_default_str()
      ->check(CLI::Range(1U, 1024U));
  app.add_option("--json", options.json_file, "file for the results");
  app.add_option("--svg", options.svg_file, "file for a diagram of the miss ratio by cache size");
  app.add_flag("--check", options.check, "compare the results with the bars, and exit 1 if one is missed");
  app.add_option("--bars", options.bars_file, "file with the bars")->capture_default_str();
  CLI11_PARSE(app, argc, argv);
  return std::nullopt;
}

}  // namespace meridian::replay

// meridian-replay: plays recorded or generated requests through the edge's cache policies and others, and
// reports their hit ratios. docs/operate/replay.md explains its use.
#include <algorithm>
#include <charconv>
#include <cstdio>
#include <fstream>
#include <optional>

#include "bench/replay/generators.h"
#include "bench/replay/options.h"
#include "bench/replay/report.h"
#include "bench/replay/trace_reader.h"
#include "lib/base/crash_report.h"

namespace meridian::replay {
namespace {

// 1%, 64MiB, 10GB, 4096
std::optional<CacheSize> size_of(std::string_view text) {
  struct Unit {
    std::string_view name;
    double bytes;
  };
  constexpr Unit kUnits[] = {
      {"KiB", 1024}, {"MiB", 1048576.0}, {"GiB", 1073741824.0}, {"TiB", 1099511627776.0},
      {"KB", 1e3},   {"MB", 1e6},        {"GB", 1e9},           {"TB", 1e12},
      {"", 1}};
  double number = 0;
  const auto end = std::from_chars(text.data(), text.data() + text.size(), number);
  if (end.ec != std::errc() || number <= 0) return std::nullopt;
  const std::string_view unit = text.substr(static_cast<std::size_t>(end.ptr - text.data()));
  if (unit == "%") return number <= 100 ? std::optional<CacheSize>({number / 100, 0}) : std::nullopt;
  for (const Unit& each : kUnits) {
    if (each.name == unit && number * each.bytes < 1e18 && number * each.bytes >= 1) {
      return CacheSize{0, static_cast<std::uint64_t>(number * each.bytes)};
    }
  }
  return std::nullopt;
}

[[noreturn]] void give_up(const std::string& why) {
  std::fprintf(stderr, "meridian-replay: %s\n", why.c_str());
  std::exit(2);
}

CacheSize must_size(const std::string& text) {
  const auto size = size_of(text);
  if (!size) give_up("expected a size such as 1%, 64MiB or 10GB, not: " + text);
  return *size;
}

std::vector<AdmissionKind> admissions_of(const std::vector<std::string>& names) {
  std::vector<AdmissionKind> kinds;
  for (const AdmissionKind kind : {AdmissionKind::kAll, AdmissionKind::kSecondHit, AdmissionKind::kFrequency,
                                   AdmissionKind::kSizeAware}) {
    const std::string name(make_admission_policy(kind, 1)->name());
    if (names.empty() || std::find(names.begin(), names.end(), name) != names.end()) kinds.push_back(kind);
  }
  return kinds;
}

Trace read_files(const Options& options) {
  constexpr std::uint64_t kMostTold = 20;
  std::uint64_t told = 0;
  TraceReader reader(options.ttl_s, [&](const std::string& problem) {
    if (++told <= kMostTold) std::fprintf(stderr, "%s\n", problem.c_str());
  });
  for (const std::string& file : options.files) {
    if (auto read = reader.read_file(file); !read) give_up(read.error().context);
  }
  Trace trace = reader.finish(options.files.size() == 1 ? options.files.front() : "trace");
  if (trace.requests.empty()) give_up("the input has no requests");
  std::fprintf(stderr, "%zu requests for %zu objects; %llu lines skipped, %llu bad\n", trace.requests.size(),
               trace.object_bytes.size(), static_cast<unsigned long long>(reader.skipped_lines()),
               static_cast<unsigned long long>(reader.bad_lines()));
  return trace;
}

void write_file(const std::string& path, const std::string& text) {
  if (path.empty()) return;
  std::ofstream file(path, std::ios::binary);
  file << text;
  file.close();
  if (!file) give_up("cannot write " + path);
}

class Program {
 public:
  explicit Program(Options options) : options_(std::move(options)) {
    if (options_.quick) options_.objects = 50'000, options_.requests = 1'000'000;
    settings_.policies = options_.policies;
    settings_.warm_up_share = ssd_settings_.warm_up_share = options_.warm_up_share;
    settings_.max_object_share = ssd_settings_.max_object_share = options_.max_object_share;
    settings_.jobs = ssd_settings_.jobs = options_.jobs;
    std::vector<std::string> sizes = options_.sizes;
    if (sizes.empty()) sizes = {"0.1%", "1%", "10%"};
    if (options_.sizes.empty() && !options_.svg_file.empty()) {
      sizes = {"0.1%", "0.3%", "1%", "3%", "10%", "30%"};
    }
    for (const std::string& size : sizes) settings_.sizes.push_back(must_size(size));
    ssd_settings_.ram = must_size(options_.ram);
    if (!options_.ssd.empty()) ssd_settings_.ssd = must_size(options_.ssd);
    ssd_settings_.admissions = admissions_of(options_.admissions);
    if (!options_.promotion_windows.empty()) ssd_settings_.promotion_windows = options_.promotion_windows;
    if (!options_.write_budget.empty()) {
      ssd_settings_.write_budget = must_size(options_.write_budget).bytes;
      if (ssd_settings_.write_budget == 0) give_up("--write-budget must be a number of bytes, such as 500GB");
    }
  }

  int run() {
    if (options_.files.empty()) {
      run_mixes();
    } else {
      play(read_files(options_), !options_.ssd.empty());
    }
    if (!results_.ssd_rows.empty()) std::printf("\n%s", table_of(results_.ssd_rows).c_str());
    write_file(options_.json_file, json_of(results_));
    write_file(options_.svg_file, svg_of(results_.rows));
    return options_.check ? check() : 0;
  }

 private:
  void run_mixes() {
    std::printf("seed %llu, %u popular objects, %zu requests\n",
                static_cast<unsigned long long>(options_.seed), options_.objects, options_.requests);
    // Without a word about SSD, one tenth of the working set and the budgets that tell policies apart.
    const bool own_ssd = options_.ssd.empty() && options_.mixes.empty();
    if (own_ssd) ssd_settings_.ssd = {0.1, 0}, ssd_settings_.budget_share = 0.1;
    for (const Mix& mix : mixes()) {
      const auto& names = options_.mixes;
      if (!names.empty() && std::find(names.begin(), names.end(), mix.name) == names.end()) continue;
      play(generate(mix, options_.objects, options_.requests, options_.seed),
           own_ssd || !options_.ssd.empty());
    }
    if (results_.rows.empty())
      give_up("no generated stream has this name; docs/operate/replay.md lists them");
  }
  void play(const Trace& trace, bool with_ssd) {
    const std::vector<Row> rows = compare(trace, settings_);
    std::string table = table_of(rows);
    // Head lines once, for the first trace.
    if (!results_.rows.empty()) table.erase(0, table.find('\n', table.find('\n') + 1) + 1);
    std::printf("%s", table.c_str());
    std::fflush(stdout);
    results_.rows.insert(results_.rows.end(), rows.begin(), rows.end());
    if (!with_ssd) return;
    const std::vector<SsdRow> ssd_rows = compare_admission(trace, ssd_settings_);
    results_.ssd_rows.insert(results_.ssd_rows.end(), ssd_rows.begin(), ssd_rows.end());
  }
  int check() const {
    const auto bars = read_bars(options_.bars_file);
    if (!bars) give_up(bars.error().context);
    const std::vector<std::string> missed = misses(results_.rows, *bars);
    for (const std::string& each : missed) std::printf("missed: %s\n", each.c_str());
    std::printf("%zu of %zu rows miss a bar\n", missed.size(), results_.rows.size());
    return missed.empty() ? 0 : 1;
  }

  Options options_;
  Settings settings_;
  SsdSettings ssd_settings_;
  Results results_;
};

int run(int argc, char** argv) {
  Options options;
  if (const std::optional<int> status = parse_command_line(argc, argv, options)) return *status;
  for (const std::string& policy : options.policies) {
    const auto known = [&](const Contender& contender) { return contender.name == policy; };
    if (std::none_of(contenders().begin(), contenders().end(), known))
      give_up("unknown policy " + policy + "; the columns of the output name them all");
  }
  return Program(std::move(options)).run();
}

}  // namespace
}  // namespace meridian::replay

int main(int argc, char** argv) {
  meridian::install_crash_report("meridian-replay");
  return meridian::replay::run(argc, argv);
}

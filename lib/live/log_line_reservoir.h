#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace meridian::live {

// One request as a JSON log line, without the trailing newline.
struct LogLine {
  std::int64_t wall_ms = 0;  // when the request ended
  std::string json;
};

// A sampled log line and the number of requests that it represents.
struct WeightedLogLine {
  std::string json;
  std::uint64_t weight = 1;
  bool operator==(const WeightedLogLine&) const = default;
};

// A uniform sample of request log lines in bounded memory (reservoir sampling, Vitter 1985). Not thread-safe.
class LogLineReservoir {
 public:
  LogLineReservoir(std::size_t capacity, std::uint64_t seed) : capacity_(capacity), random_(seed) {}

  // Counts a request. Returns true if it is selected for the sample; the caller must then pass its line to
  // store_line().
  bool count_and_sample_request();
  void store_line(LogLine line);
  // Merges another sample into this one.
  void merge(LogLineReservoir other);

  std::uint64_t request_count() const { return requests_; }
  std::size_t size() const { return lines_.size(); }
  // Returns the lines in time order. Their weights sum to the number of requests.
  std::vector<WeightedLogLine> weighted_lines() const;

 private:
  std::uint64_t random_below(std::uint64_t bound);
  LogLine pop_random_line();

  std::size_t capacity_;
  std::uint64_t random_;
  std::uint64_t requests_ = 0;
  std::size_t next_slot_ = 0;  // index in `lines_` at which store_line() puts the next line
  std::vector<LogLine> lines_;
};

}  // namespace meridian::live

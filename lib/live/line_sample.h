#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace meridian::live {

// A request as one line of JSON, without its end.
struct LogLine {
  std::int64_t wall_ms = 0;  // when the request ended
  std::string json;
};

// A line, and how many requests it stands for.
struct WeightedLogLine {
  std::string json;
  std::uint64_t weight = 1;
  bool operator==(const WeightedLogLine&) const = default;
};

// A fair sample of requests in bounded memory: whatever has come, each request is in it with the same chance
// (reservoir sampling, Vitter 1985). On one thread.
class LogLineReservoir {
 public:
  LogLineReservoir(std::size_t capacity, std::uint64_t seed) : capacity_(capacity), random_(seed) {}

  // Counts a request. True: its line belongs into the sample; keep() it.
  bool count_request();
  void store_line(LogLine line);
  // Adds the requests of another sample.
  void merge(LogLineReservoir other);

  std::uint64_t requests() const { return requests_; }
  std::size_t size() const { return lines_.size(); }
  // The lines in the order of time. Their weights add up to the number of requests.
  std::vector<WeightedLogLine> weighted_lines() const;

 private:
  std::uint64_t random_below(std::uint64_t bound);
  LogLine pop_random_line();

  std::size_t capacity_;
  std::uint64_t random_;
  std::uint64_t requests_ = 0;
  std::size_t next_slot_ = 0;  // of the next line to keep
  std::vector<LogLine> lines_;
};

}  // namespace meridian::live

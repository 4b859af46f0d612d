#include "lib/live/log_line_reservoir.h"

#include <algorithm>
#include <utility>

namespace meridian::live {

// Returns a random number below `bound`, using SplitMix64 (Steele, Lea and Flood 2014), which is cheap enough
// to run per request.
std::uint64_t LogLineReservoir::random_below(std::uint64_t bound) {
  random_ += 0x9e3779b97f4a7c15U;
  std::uint64_t mixed = random_;
  mixed = (mixed ^ (mixed >> 30U)) * 0xbf58476d1ce4e5b9U;
  mixed = (mixed ^ (mixed >> 27U)) * 0x94d049bb133111ebU;
  return (mixed ^ (mixed >> 31U)) % bound;
}

bool LogLineReservoir::count_and_sample_request() {
  ++requests_;
  next_slot_ = lines_.size() < capacity_ ? lines_.size() : random_below(requests_);
  return next_slot_ < capacity_;
}

void LogLineReservoir::store_line(LogLine line) {
  if (next_slot_ == lines_.size()) {
    lines_.push_back(std::move(line));
  } else {
    lines_[next_slot_] = std::move(line);
  }
}

LogLine LogLineReservoir::pop_random_line() {
  std::swap(lines_[random_below(lines_.size())], lines_.back());
  LogLine line = std::move(lines_.back());
  lines_.pop_back();
  return line;
}

// Builds a uniform sample of the requests of both reservoirs. Each draw picks one reservoir, with a
// probability proportional to its remaining request count, and takes a random line from it.
void LogLineReservoir::merge(LogLineReservoir other) {
  std::uint64_t ours = requests_;
  std::uint64_t theirs = other.requests_;
  std::vector<LogLine> drawn;
  while (drawn.size() < capacity_ && !(lines_.empty() && other.lines_.empty())) {
    const bool is_ours = other.lines_.empty() || (!lines_.empty() && random_below(ours + theirs) < ours);
    drawn.push_back(is_ours ? pop_random_line() : other.pop_random_line());
    --(is_ours ? ours : theirs);
  }
  lines_ = std::move(drawn);
  requests_ += other.requests_;
}

std::vector<WeightedLogLine> LogLineReservoir::weighted_lines() const {
  std::vector<const LogLine*> lines;
  lines.reserve(lines_.size());
  for (const LogLine& line : lines_) lines.push_back(&line);
  std::stable_sort(lines.begin(), lines.end(),
                   [](const LogLine* a, const LogLine* b) { return a->wall_ms < b->wall_ms; });
  std::vector<WeightedLogLine> weighted;
  weighted.reserve(lines.size());
  std::uint64_t given = 0;
  for (const LogLine* const line : lines) {
    // Weight each sampled line by the number of requests that it represents: `requests_` divided by the
    // number of lines, rounded so that the weights sum to `requests_`.
    const std::uint64_t until = requests_ * (weighted.size() + 1) / lines.size();
    weighted.push_back({line->json, until - given});
    given = until;
  }
  return weighted;
}

}  // namespace meridian::live

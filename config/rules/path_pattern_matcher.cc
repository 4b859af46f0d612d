#include "config/rules/path_pattern_matcher.h"

#include <algorithm>
#include <cstring>

#include "lib/base/work_budget.h"
#include "lib/http/text/pattern.h"

namespace meridian::config {
namespace {

// Loads one to eight bytes as an integer. Different strings of the same length give different values.
std::uint64_t load(const char* bytes, std::size_t size) {
  if (size < 4) {
    const auto at = [bytes](std::size_t i) { return std::uint64_t{static_cast<unsigned char>(bytes[i])}; };
    return at(0) | at(size / 2) << 8U | at(size - 1) << 16U;
  }
  std::uint32_t low = 0;
  std::uint32_t high = 0;
  std::memcpy(&low, bytes, 4);
  std::memcpy(&high, bytes + size - 4, 4);
  return std::uint64_t{high} << 32U | low;
}

// A prefix or suffix that more patterns than this share does not select well enough.
constexpr std::size_t kMaxPatternsPerLiteral = 4;
constexpr unsigned kMiddleFilterBits = 17;

std::uint64_t hash_of_window(const char* bytes, std::size_t size) {
  return (load(bytes, size) + size) * 0x9E3779B97F4A7C15U;
}

// Returns the pattern's literal prefix or suffix, whichever is longer, with the "*" next to it.
std::string_view longest_literal_end(std::string_view pattern) {
  const std::size_t first = pattern.find('*');
  if (first == std::string_view::npos) return pattern;
  const std::string_view head = pattern.substr(0, first + 1), tail = pattern.substr(pattern.rfind('*'));
  return head.size() >= tail.size() ? head : tail;
}

}  // namespace

// Of the pattern's largest windows, chooses the one that the fewest other patterns use.
bool PathPatternMatcher::MiddleIndex::add(const Pattern& pattern) {
  const std::string_view text = pattern.text;
  const std::size_t first = text.find('*'), last = text.rfind('*');
  for (unsigned size = 8; size > 0 && first != last; size /= 2) {
    std::size_t fewest = SIZE_MAX;
    std::uint64_t chosen = 0;
    for (std::size_t at = first + 1; at + size <= last; ++at) {
      if (text.substr(at, size).find('*') != std::string_view::npos) continue;
      const std::uint64_t hash = hash_of_window(text.data() + at, size);
      const auto known = patterns_.find(hash);
      const std::size_t users = known == patterns_.end() ? 0 : known->second.size();
      if (users <= fewest) fewest = users, chosen = hash;
    }
    if (fewest == SIZE_MAX) continue;
    patterns_[chosen].push_back(pattern);
    filter_.resize(std::size_t{1} << kMiddleFilterBits);
    filter_[chosen >> (64 - kMiddleFilterBits)] = true;
    window_sizes_ |= size;
    return true;
  }
  return false;
}

void PathPatternMatcher::MiddleIndex::find(std::string_view path, std::vector<std::uint32_t>& to) const {
  for (unsigned size = 1; size <= window_sizes_; size *= 2) {
    for (std::size_t at = 0; (window_sizes_ & size) != 0 && at + size <= path.size(); ++at) {
      const std::uint64_t hash = hash_of_window(path.data() + at, size);
      if (!filter_[hash >> (64 - kMiddleFilterBits)]) continue;
      const auto known = patterns_.find(hash);
      // A window that the path repeats is checked only at its first position.
      if (known == patterns_.end()) continue;
      const std::size_t first = path.find(path.substr(at, size));
      if (!spend_work(first, "matching patterns")) return;
      if (first != at) continue;
      for (const Pattern& pattern : known->second) {
        if (http::matches_pattern(pattern.text, path)) to.push_back(pattern.number);
      }
    }
  }
}

template <PathPatternMatcher::Side kSide>
std::uint64_t PathPatternMatcher::Index<kSide>::mix(std::uint64_t hash, std::string_view text,
                                                    std::size_t from, std::size_t to) {
  while (from < to) {
    const std::size_t size = std::min<std::size_t>(to - from, 8);
    const char* const bytes = text.data() + (kSide == Side::kHead ? from : text.size() - from - size);
    hash = (hash ^ load(bytes, size)) * 0x9E3779B97F4A7C15U;
    from += size;
  }
  return hash;
}

template <PathPatternMatcher::Side kSide>
template <class Take>
void PathPatternMatcher::Index<kSide>::for_each_literal_hash(std::string_view text, const Take& visit) const {
  std::uint64_t hash = 0;
  std::size_t at = 0;
  for (const std::uint32_t length : lengths_) {
    if (length > text.size()) return;
    hash = mix(hash, text, at, length);
    at = length;
    visit(hash);
  }
}

template <PathPatternMatcher::Side kSide>
void PathPatternMatcher::Index<kSide>::build(std::vector<IndexedPattern> patterns) {
  for (const IndexedPattern& indexed : patterns) lengths_.push_back(indexed.literal);
  std::sort(lengths_.begin(), lengths_.end());
  lengths_.erase(std::unique(lengths_.begin(), lengths_.end()), lengths_.end());
  std::vector<std::pair<std::uint64_t, std::size_t>> order;
  for (std::size_t i = 0; i < patterns.size(); ++i) {
    const std::string_view text = patterns[i].pattern.text;
    const std::size_t begin = kSide == Side::kHead ? 0 : text.size() - patterns[i].literal;
    std::uint64_t whole = 0;
    for_each_literal_hash(text.substr(begin, patterns[i].literal), [&](std::uint64_t hash) { whole = hash; });
    order.emplace_back(whole, i);
  }
  std::sort(order.begin(), order.end());
  // Use twice as many slots as patterns, so that most failed searches hit an empty slot.
  unsigned bits = 1;
  while (bits < 31 && (std::size_t{1} << bits) < 2 * patterns.size()) ++bits;
  shift_ = 64 - bits;
  first_.assign((std::size_t{1} << bits) + 1, 0);
  for (const auto& [hash, i] : order) {
    hashes_.push_back(hash);
    patterns_.push_back(std::move(patterns[i]));
    ++first_[slot_of(hash) + 1];
  }
  for (std::size_t i = 1; i < first_.size(); ++i) first_[i] += first_[i - 1];
}

template <PathPatternMatcher::Side kSide>
bool PathPatternMatcher::Index<kSide>::matches(const IndexedPattern& indexed, std::string_view path) const {
  const std::string_view text = indexed.pattern.text;
  if (indexed.shape == Shape::kExact) return text == path;
  if (indexed.shape == Shape::kOther) return http::matches_pattern(text, path);
  return kSide == Side::kHead ? path.starts_with(text.substr(0, indexed.literal))
                              : path.ends_with(text.substr(text.size() - indexed.literal));
}

template <PathPatternMatcher::Side kSide>
void PathPatternMatcher::Index<kSide>::find(std::string_view path, std::vector<std::uint32_t>& to) const {
  for_each_literal_hash(path, [&](std::uint64_t hash) {
    const std::size_t slot = slot_of(hash);
    for (std::uint32_t i = first_[slot]; i < first_[slot + 1]; ++i) {
      if (hashes_[i] == hash && matches(patterns_[i], path)) to.push_back(patterns_[i].pattern.number);
    }
  });
}

PathPatternMatcher::PathPatternMatcher(std::vector<Pattern> patterns) {
  std::vector<IndexedPattern> heads;
  std::vector<IndexedPattern> tails;
  std::vector<http::RegexSet::Member> regexes;
  std::unordered_map<std::string, std::size_t> users_of_literal;
  std::erase_if(patterns, [](const Pattern& each) {
    return !spend_work(500 + 32 * each.text.size(), "indexing patterns");
  });
  for (const Pattern& pattern : patterns) ++users_of_literal[std::string(longest_literal_end(pattern.text))];
  for (Pattern& pattern : patterns) {
    if (http::is_regex_pattern(pattern.text)) {
      if (auto regex = http::Regex::from_pattern(pattern.text))
        regexes.push_back({*std::move(regex), pattern.number});
      continue;
    }
    if (users_of_literal[std::string(longest_literal_end(pattern.text))] > kMaxPatternsPerLiteral &&
        middles_.add(pattern))
      continue;
    const std::size_t size = pattern.text.size();
    const std::size_t first = std::min(pattern.text.find('*'), size);
    const std::size_t tail = first == size ? 0 : size - 1 - pattern.text.rfind('*');
    const std::size_t literal = std::max(first, tail);
    const Shape shape = literal == size ? Shape::kExact : literal + 1 == size ? Shape::kOpen : Shape::kOther;
    std::vector<IndexedPattern>& side = first >= tail ? heads : tails;
    side.push_back({std::move(pattern), static_cast<std::uint32_t>(literal), shape});
  }
  heads_.build(std::move(heads));
  tails_.build(std::move(tails));
  regexes_ = http::RegexSet(std::move(regexes));
  has_rare_kinds_ = !middles_.empty() || !regexes_.empty();
}

void PathPatternMatcher::find(std::string_view path, std::vector<std::uint32_t>& to) const {
  if (!heads_.empty()) heads_.find(path, to);
  if (!tails_.empty()) tails_.find(path, to);
  if (!has_rare_kinds_) return;
  if (!spend_work(16 * path.size(), "matching patterns")) return;
  if (!middles_.empty()) middles_.find(path, to);
  if (!regexes_.empty()) regexes_.find(path, to);
}

bool PathPatternMatcher::matches(std::string_view path) const {
  thread_local std::vector<std::uint32_t> found;  // reused, because a hit must not allocate
  found.clear();
  if (!is_over_budget()) find(path, found);
  return spend_work(32 + path.size() + 16 * found.size(), "matching patterns") && !found.empty();
}

}  // namespace meridian::config

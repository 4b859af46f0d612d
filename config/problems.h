#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::config {

// A place in a file, counted from 1. 0: there is no place, as for flags.
struct Place {
  int line = 0;
  int column = 0;
};

// The mistakes of one file, each with its place. Checks that run after reading name a value by its path
// ("sites[1].hosts[0]"); the place of that path was noted when the file was read. An object lives for one
// load.
class Problems {
 public:
  // `file` is what messages begin with.
  explicit Problems(std::string file) : file_(std::move(file)) {}

  void note(const std::string& path, Place place) { places_.emplace(path, place); }

  // "found ..., allowed: ...".
  void wrong(const std::string& path, std::string_view found, std::string_view allowed);
  // Any other sentence about the value at `path`.
  void add(const std::string& path, std::string_view sentence);
  void add_at(Place place, const std::string& path, std::string_view sentence);

  // Warnings do not count as mistakes, and are not in text() until promote_warnings() is called.
  void warn(const std::string& path, std::string_view sentence) { warn_at(place_of(path), path, sentence); }
  void warn_at(Place place, const std::string& path, std::string_view sentence);
  void promote_warnings();

  bool empty() const { return lines_.empty(); }
  // Whether a mistake is noted for exactly this path.
  bool has(const std::string& path) const { return wrong_.contains(path); }
  // One line each, in the order of the file; beyond kMostShown only how many more.
  std::string text() const;
  static constexpr std::size_t kMostShown = 50;

 private:
  // The place of the value, or of the nearest enclosing one that is in the file.
  Place place_of(std::string path) const;

  std::string file_;
  std::map<std::string, Place> places_;
  struct Line {
    Place place;
    std::string text;
  };
  Line line_of(Place place, const std::string& path, std::string_view sentence) const;
  void keep(Line line);
  std::vector<Line> lines_;  // the first kMostShown, in the order of the file
  std::size_t omitted_ = 0;
  std::vector<Line> warnings_;
  std::set<std::string> wrong_;
};

// The known key with the smallest edit distance to `key`; "" when none is close.
std::string_view nearest(std::string_view key, std::span<const std::string_view> known);

// Text for a message: in quotes, shortened when long, with control characters replaced.
std::string in_quotes(std::string_view text);

}  // namespace meridian::config

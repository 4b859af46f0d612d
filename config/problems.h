#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::config {

// A place in a file, counted from 1. 0: there is no place, as for flags.
struct FilePosition {
  int line = 0;
  int column = 0;
};

// The mistakes of one file, each with its place. Checks that run after reading name a value by its path
// ("sites[1].hosts[0]"); the place of that path was noted when the file was read. An object lives for one
// load.
class Diagnostics {
 public:
  // `file` is what messages begin with.
  explicit Diagnostics(std::string file) : file_(std::move(file)) {}

  void record_position(const std::string& path, FilePosition place) { positions_.emplace(path, place); }

  // "found ..., allowed: ...".
  void add_invalid_value(const std::string& path, std::string_view found, std::string_view allowed);
  // Any other sentence about the value at `path`.
  void add_error(const std::string& path, std::string_view sentence);
  void add_error_at(FilePosition place, const std::string& path, std::string_view sentence);

  // Warnings do not count as mistakes, and are not in text() until promote_warnings() is called.
  void warn(const std::string& path, std::string_view sentence) {
    warn_at(find_position(path), path, sentence);
  }
  void warn_at(FilePosition place, const std::string& path, std::string_view sentence);
  void promote_warnings();

  bool empty() const { return lines_.empty(); }
  // Whether a mistake is noted for exactly this path.
  bool has_error_at(const std::string& path) const { return error_paths_.contains(path); }
  // One line each, in the order of the file; beyond kMostShown only how many more.
  std::string text() const;
  static constexpr std::size_t kMaxShown = 50;

 private:
  // The place of the value, or of the nearest enclosing one that is in the file.
  FilePosition find_position(std::string path) const;

  std::string file_;
  std::map<std::string, FilePosition> positions_;
  struct Line {
    FilePosition place;
    std::string text;
  };
  Line format_line(FilePosition place, const std::string& path, std::string_view sentence) const;
  void store_line(Line line);
  std::vector<Line> lines_;  // the first kMostShown, in the order of the file
  std::size_t omitted_ = 0;
  std::vector<Line> warnings_;
  std::set<std::string> error_paths_;
};

// The known key with the smallest edit distance to `key`; "" when none is close.
std::string_view closest_known_key(std::string_view key, std::span<const std::string_view> known);

// Text for a message: in quotes, shortened when long, with control characters replaced.
std::string in_quotes(std::string_view text);

}  // namespace meridian::config

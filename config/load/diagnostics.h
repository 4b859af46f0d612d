#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace meridian::config {

// A 1-based line and column in a file. 0 means no position, as for command-line flags.
struct FilePosition {
  int line = 0;
  int column = 0;
};

struct ParsedSiteList;  // defined in config/load/parsed_site_list.h

// The groups of checks that look at one site at a time.
enum class SiteCheck : std::uint8_t { kOnOtherMachine, kOnThisMachine, kAbsolutePaths, kWarnings, kTests };
inline constexpr std::size_t kSiteCheckCount = 5;

// A stored document has been accepted before, so it gets larger work budgets.
enum class DocumentAge : std::uint8_t { kNew, kStored };

// Collects the errors and warnings of one configuration load, each with its file position. Validation after
// parsing identifies a value by its path ("sites[1].hosts[0]"); the parser records the position of each path.
class Diagnostics {
 public:
  // `file` is the file name that prefixes each message.
  explicit Diagnostics(std::string file, DocumentAge age = DocumentAge::kNew)
      : file_(std::move(file)), age_(age) {}
  DocumentAge document_age() const { return age_; }

  void record_position(const std::string& path, FilePosition place);
  bool has_key(const std::string& path) const { return positions_.contains(path); }

  // Records that the value at the top-level `path`, such as "sites[3]", comes from an included file.
  void record_included_file(const std::string& path, std::string file) { files_[path] = std::move(file); }
  // Makes messages show `replacement` wherever they would quote `value`.
  void replace_quoted_value(std::string_view value, std::string replacement);
  // Returns the replacement of a value that an environment variable has supplied, or nullptr.
  const std::string* find_replacement(std::string_view value) const;
  // Returns "file:line" for the value at `path`.
  std::string file_and_line(const std::string& path) const;
  // Returns `path`, followed by its file and line if the configuration has included files.
  std::string describe_place(const std::string& path) const;
  // Returns "file:line:column: path: ", the prefix of a message about the value at `path`.
  std::string message_prefix(const std::string& path) const;

  // Adds an error of the form "found ..., allowed: ...".
  void add_invalid_value(const std::string& path, std::string_view found, std::string_view allowed);
  // Adds an error with a free-form message about the value at `path`.
  void add_error(const std::string& path, std::string_view sentence);
  void add_error_at(FilePosition place, const std::string& path, std::string_view sentence);

  // Adds a warning. Warnings do not count as errors, and are not in text() until promote_warnings() is
  // called.
  void warn(const std::string& path, std::string_view sentence) {
    warn_at(find_position(path), path, sentence);
  }
  void warn_at(FilePosition place, const std::string& path, std::string_view sentence);
  void promote_warnings();
  // Adds the errors and warnings of another file.
  void merge(Diagnostics other);

  bool empty() const { return lines_.empty(); }
  // Returns true if an error was recorded for exactly this path.
  bool has_error_at(const std::string& path) const { return error_paths_.contains(path); }
  // Returns one line per error, in file order. Errors beyond kMaxShown are only counted.
  std::string format_errors() const;
  static constexpr std::size_t kMaxShown = 50;

  // The calls of record_position(), warn_at() and replace_quoted_value().
  struct Notes {
    struct Note {
      std::string path;
      FilePosition place;
      std::string warning;  // empty for a position
    };
    std::vector<Note> placed;
    std::vector<std::pair<std::string, std::string>> replacements;
  };
  // From now on only appends these calls to `notes`, which must outlive this object.
  void divert_notes(Notes& notes) { diverted_notes_ = &notes; }
  // Sets the sites that were read separately, and that therefore have their own positions.
  void set_parsed_sites(std::shared_ptr<const ParsedSiteList> sites) { parsed_sites_ = std::move(sites); }

  // Calls `run`, unless it has found nothing in an earlier configuration with the same text of this site and
  // the same `context`. The latter is a hash of everything else that `run` reads. `run` returns false if it
  // has omitted a check. `run` spends from the site's work budget, and its messages are dropped once that is
  // exceeded.
  void check_site_once(std::size_t site, SiteCheck check, std::uint64_t context,
                       const std::function<bool()>& run);
  // Calls `run` with a work budget, for checks that span sites.
  void check_within_budget(const std::function<void()>& run);
  // Records that a check has looked at the file system, so that check_site_once() must repeat it.
  void note_file_access() { ++reasons_to_repeat_; }

 private:
  std::uint64_t scaled_work(std::uint64_t units) const;
  static bool spend_on_message(const std::string& path, std::string_view sentence);
  // Returns the position of the value at `path`, or of its nearest ancestor that appears in the file.
  FilePosition find_position(std::string path) const;
  // Returns the file that holds the value at `path`.
  const std::string& find_file(const std::string& path) const;

  std::string file_;
  DocumentAge age_;
  std::array<std::uint64_t, kSiteCheckCount> shared_work_{};  // spent beyond the sites' reserves
  bool is_over_budget_ = false;
  std::map<std::string, std::string> files_;
  std::map<std::string, std::string> replacements_;  // keyed by the quoted value
  std::map<std::string, FilePosition> positions_;
  struct Line {
    FilePosition place;
    std::string text;
    std::string included_file = {};  // empty for the main file
  };
  Line format_line(FilePosition place, const std::string& path, std::string_view sentence) const;
  void store_line(Line line);
  std::vector<Line> lines_;  // the first kMaxShown errors, in file order
  std::size_t omitted_ = 0;
  std::vector<Line> warnings_;
  std::set<std::string> error_paths_;
  Notes* diverted_notes_ = nullptr;
  std::shared_ptr<const ParsedSiteList> parsed_sites_;
  std::size_t reasons_to_repeat_ = 0;  // errors, warnings and file accesses so far
};

// Returns the known key with the smallest edit distance to `key`, or "" if no key is close.
std::string_view closest_known_key(std::string_view key, std::span<const std::string_view> known);

// Quotes `text` for an error message, truncating long text and replacing control characters.
std::string quote_for_error_message(std::string_view text);

}  // namespace meridian::config

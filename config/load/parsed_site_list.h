#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/load/diagnostics.h"
#include "config/schema/edge_config.h"

namespace meridian::config {

// Converts between the byte offsets of a text and its lines and columns.
class TextLineIndex {
 public:
  explicit TextLineIndex(std::string_view text);

  FilePosition position_at(std::size_t offset) const;
  // Returns std::string::npos if the text has no such line.
  std::size_t offset_of(FilePosition position) const;

 private:
  std::vector<std::size_t> line_starts_;
};

// The share of one site in the limits of a file (config/yaml/yaml_limits.h), with aliases expanded.
struct SiteYamlSize {
  std::size_t values = 0;
  std::size_t text_bytes = 0;
  std::size_t loaded_bytes = 0;  // estimated memory use, without the rules
  std::size_t rules = 0;
};

// One element of `sites` as the reader returned it, independent of its place in the file. Configurations in
// which the element has the same text share this object. Immutable, except for its atomics.
struct ParsedSite {
  // A position or a warning that the reader recorded.
  struct Note {
    static constexpr std::uint32_t kOwnText = UINT32_MAX;
    static constexpr std::uint32_t kIncludedFile = UINT32_MAX - 1;
    std::string path;  // below the site: "" or ".hosts[0]"

    // The text that `offset` refers to. The value of an alias is at its anchor, for which this is an index in
    // ParsedSiteList::anchor_offsets.
    std::uint32_t piece = kOwnText;
    std::uint32_t offset = 0;
    FilePosition in_included_file = {};  // instead of `offset`, for kIncludedFile
  };
  struct Warning {
    Note place;
    std::string sentence;
  };

  std::string text;  // empty for a site of an included file
  SiteConfig config;
  SiteYamlSize size;
  std::vector<Note> positions;  // sorted by path
  std::vector<Warning> warnings;
  std::vector<std::pair<std::string, std::string>> replacements;  // see Diagnostics::replace_quoted_value()
  // For each SiteCheck, the context in which it last found nothing; 0 if it has not.
  mutable std::array<std::atomic<std::uint64_t>, kSiteCheckCount> passed_checks{};
  // The work that each passed check took.
  mutable std::array<std::atomic<std::uint64_t>, kSiteCheckCount> check_work{};
};

// The sites of one configuration text, with their places in it.
struct ParsedSiteList {
  // Returns the position of the value at exactly this path, such as "sites[7].hosts[0]", if it was recorded.
  std::optional<FilePosition> find_position(std::string_view path) const;
  FilePosition position_of(std::size_t site, const ParsedSite::Note& note) const;
  bool has_site(std::size_t site) const { return site < sites.size() && sites[site] != nullptr; }
  // Appends the sites to `to`, and passes on what reading them would have reported.
  void replay(std::vector<SiteConfig>& to, Diagnostics& problems) const;

  TextLineIndex lines;
  std::vector<std::shared_ptr<const ParsedSite>> sites =
      {};  // begins with nullptr for each site read otherwise
  std::vector<std::size_t> site_offsets = {};
  // The offset of the text before the sites, followed by that of each site that may define an anchor.
  std::vector<std::size_t> anchor_offsets = {};
};

}  // namespace meridian::config

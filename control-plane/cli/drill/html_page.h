#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/drill/report_tables.h"

// The frame, style and building blocks of the pages that drills write. Arguments are plain text, which is
// escaped here, unless their name ends in `_html`. Pure.
namespace meridian::drill::html {

std::string escape_html(std::string_view text);
// `with_class` may be empty. Words between backticks become code.
std::string render_element(std::string_view name, std::string_view with_class, std::string_view text);

// A complete page that loads nothing else, in light and dark. `style` adds CSS rules to the common ones.
std::string render_page(std::string_view title, std::string_view style, std::string_view body_html);
std::string render_section(std::string_view heading, std::string_view content_html);
// Returns "" if there are no rows. On a phone each row becomes a block with labelled cells.
std::string render_section(const Table& table);
// Returns "" if there are no lines.
std::string render_list(std::string_view heading, const std::vector<std::string>& lines);

struct Tile {
  std::string figure;
  std::string caption;
  TextStyle look = TextStyle::kPlain;
};
std::string render_tiles(const std::vector<Tile>& tiles);

}  // namespace meridian::drill::html

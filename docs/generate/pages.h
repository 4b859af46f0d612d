#pragma once

#include <string>
#include <string_view>
#include <vector>

// The files of this repository that are made from tables. Pure functions: text out, nothing read or written.
namespace meridian::docs {

struct GeneratedPage {
  std::string_view path;  // from the root of the repository
  std::string text;
  // If this is set, `text` replaces only the lines between "<!-- begin NAME -->" and "<!-- end NAME -->".
  std::string_view section = {};

  // Returns the content that the file should have. Returns "" if the section's markers are missing.
  std::string merge_into_file(std::string_view file) const;
};

std::vector<GeneratedPage> generate_all_pages();

std::string edge_config_page();       // config/params/*.def
std::string origin_config_page();     // those of meridian-origin
std::string control_config_page();    // those of meridian-control
std::string dns_config_page();        // those of meridian-dns
std::string fleet_config_page();      // those of a fleet's document
std::string lab_world_config_page();  // those of a world of meridian-lab
std::string drill_budget_page();      // those of the budget of a drill
std::string full_example_config();    // the same as a commented edge.yaml with every key
std::string metrics_page();           // lib/stats/metrics.def and labels.def
std::string reasons_page();           // lib/http/not_stored.def, miss_reason.def and the parser's reasons

std::string request_steps_section();  // edge/request/steps.def

// Manual pages: docs/man/*.1 of the programs' command lines, *.5 of the files that they read.
std::vector<GeneratedPage> manual_pages();

// `text` with a link in place of each name of a page: "See peers.md" in docs/reference/ links to ../peers.md.
std::string add_markdown_links(std::string_view text);

// `text` in lines of at most `width`, each beginning with `indent`.
std::string wrap_text(std::string_view text, std::string_view indent, std::size_t width = 110);

}  // namespace meridian::docs

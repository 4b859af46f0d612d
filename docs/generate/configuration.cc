#include <optional>

#include "config/schema/control_tables.h"
#include "config/schema/dns_tables.h"
#include "config/schema/drill_budget.h"
#include "config/schema/fleet_tables.h"
#include "config/schema/origin_server_tables.h"
#include "config/schema/tables.h"
#include "config/schema/values.h"
#include "config/schema/world_tables.h"
#include "docs/generate/defaults.h"
#include "docs/generate/pages.h"

namespace meridian::docs {
namespace {

using namespace meridian::config;

// Escapes "|", which would end a Markdown table cell.
std::string cell(std::string_view text) {
  std::string out;
  for (char c : text) {
    if (c == '|') out += '\\';
    out += c;
  }
  return out;
}

std::string describe_reach(Reach reach) {
  constexpr const char* kNames[] = {"", "name", "destination", "file", "secret", "capacity"};
  if (reach == Reach::kNothing) return {};
  return std::string(" *Reach: ").append(kNames[static_cast<std::size_t>(reach)]).append(".*");
}

// Returns the lines of the first table in `text`.
std::vector<std::string_view> table_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (text.remove_prefix(text.find("\n|") + 1); text.starts_with('|');) {
    lines.push_back(text.substr(0, text.find('\n') + 1));
    text.remove_prefix(lines.back().size());
  }
  return lines;
}

// Returns a sentence that links to the section `name` of `edge_page`, for use instead of a mapping's `table`
// and nested `sections`. Returns nullopt if that section does not document all of them.
// tests/released/offers.py parses the sentence.
std::optional<std::string> link_to_edge_keys(std::string_view edge_page, const std::string& name,
                                             std::string_view table, std::string_view sections) {
  const std::size_t heading = edge_page.find("\n## `" + name + "`\n");
  if (heading == edge_page.npos || edge_page.find(sections) == edge_page.npos) return std::nullopt;
  std::vector<std::string_view> edge_only = table_lines(edge_page.substr(heading));
  for (std::string_view line : table_lines(table)) {
    if (std::erase(edge_only, line) == 0) return std::nullopt;
  }
  std::string text = "The keys are those of [`" + name + "` in an edge's file](configuration.md#" +
                     name.substr(0, name.find('[')) + ").";
  std::string_view separator = " A fleet refuses ";
  for (std::string_view line : edge_only) {
    text.append(separator).append(line.substr(2, line.find(" |") - 2));
    separator = ", ";
  }
  return text + (edge_only.empty() ? "\n" : ".\n");
}

// Writes one Markdown section for each configuration mapping, outer mappings first. A mapping whose keys are
// already documented on `edge_page` gets a link instead of its tables.
class PageVisitor {
 public:
  PageVisitor(std::string path, std::string_view edge_page) : path_(std::move(path)), edge_page_(edge_page) {}

  template <class Kind>
  void param(std::string_view key, const typename Kind::Value& value, Kind kind,
             const ValueConstraints& allowed, std::string_view doc) {
    row(key, describe_allowed_values(kind, allowed),
        allowed.required ? "required" : format_default_value(kind, value),
        std::string(doc) + describe_reach(allowed.reach));
  }
  template <class Struct>
  void block(std::string_view key, Struct&, std::string_view doc) {
    nested<Struct>(key, "a mapping", "the defaults below", doc, "");
  }
  template <class Struct>
  void optional_block(std::string_view key, std::optional<Struct>&, std::string_view doc) {
    nested<Struct>(key, "a mapping", "none", doc, "");
  }
  template <class Struct>
  void blocks(std::string_view key, std::vector<Struct>&, std::size_t least, std::size_t most,
              std::string_view doc) {
    const std::string count = std::to_string(least) + " to " + std::to_string(most);
    nested<Struct>(key, "a list of " + count + " mappings", least > 0 ? "required" : "none", doc, "[]");
  }

  void settings(const std::shared_ptr<const SiteOverrides>&, std::string_view doc) {
    row("any key of `sites[]`", "as there", "unchanged", doc);
  }

  template <class Struct>
  static void write(const std::string& path, std::string_view doc, std::string& page,
                    std::string_view edge_page = {}) {
    page += "\n## " + (path.empty() ? std::string("The file") : "`" + path + "`") + "\n\n";
    page.append(add_markdown_links(doc)).append("\n");
    const PageVisitor full = of<Struct>(path, {});
    const std::string name = path.substr(path.rfind('.') + 1);
    if (const auto link = link_to_edge_keys(edge_page, name, full.table_, full.sections_)) {
      page += "\n" + *link;
      return;
    }
    page += full.table_ + of<Struct>(path, edge_page).sections_;
  }

 private:
  template <class Struct>
  static PageVisitor of(const std::string& path, std::string_view edge_page) {
    Struct defaults;
    PageVisitor visitor(path, edge_page);
    visit(visitor, defaults);
    return visitor;
  }
  void row(std::string_view key, std::string_view allowed, std::string_view value, std::string_view doc) {
    const bool is_key = key.find(' ') == std::string_view::npos;
    table_.append(is_key ? "| `" : "| ")
        .append(key)
        .append(is_key ? "` | " : " | ")
        .append(cell(allowed))
        .append(" | ");
    table_.append(value).append(" | ").append(add_markdown_links(cell(doc))).append(" |\n");
  }
  template <class Struct>
  void nested(std::string_view key, std::string_view what, std::string_view value, std::string_view doc,
              std::string_view suffix) {
    const std::string path = (path_.empty() ? "" : path_ + ".") + std::string(key) + std::string(suffix);
    row(key, what, value, std::string(doc) + " See `" + path + "` below.");
    write<Struct>(path, doc, sections_, edge_page_);
  }

  std::string path_;
  std::string_view edge_page_;
  std::string table_ = "\n| key | value | default | meaning |\n| --- | --- | --- | --- |\n";
  std::string sections_;  // sections of nested mappings, written after this mapping's table
};

std::string page_header(std::string_view program, std::string_view more) {
  std::string page = "# Configuration of ";
  page.append(program).append(
      "\n\n<!-- Made by meridian-docs from config/params/*.def. Edit those, then run meridian-docs --write. "
      "-->\n\n"
      "The program reads a YAML file that `--config` names. With `--check` the program reports every mistake "
      "in the file and exits. Relative paths start at the folder of the file. Unknown and repeated keys are "
      "refused. ");
  return page.append(more).append(
      "\n\n- Sizes: `4096`, `16KiB`, `256MiB`, `8GiB`.\n"
      "- Durations: `500ms`, `30s`, `5m`, `2h`, `1d`.\n"
      "- Yes and no: `true` or `false`, `on` or `off`, `yes` or `no`.\n");
}

}  // namespace

std::string edge_config_page() {
  std::string page =
      page_header("meridian-edge",
                  "[full.yaml](../../config/examples/full.yaml) has every key with its default "
                  "value, as a file to start from.");
  PageVisitor::write<EdgeConfig>("", "The keys at the top level.", page);
  return page;
}

std::string fleet_config_page() {
  std::string page =
      "# Configuration of a fleet\n\n"
      "<!-- Made by meridian-docs from config/params/*.def. Edit those, then run meridian-docs --write. "
      "-->\n\n"
      "One YAML or JSON document configures all edges. `meridian config apply` sends it to the control plane "
      "([operate/rollouts.md](../operate/rollouts.md)). Unknown and repeated keys are refused, and so are "
      "keys that belong in the configuration file of each edge ([configuration.md](configuration.md)), such "
      "as `listen` and `acme.data`. Paths must be absolute; each edge reads the files on its own disk. "
      "A key's *reach* decides what a site's token may do with it "
      "([operate/tenants.md](../operate/tenants.md)).\n\n"
      "- Sizes: `4096`, `16KiB`, `256MiB`, `8GiB`.\n"
      "- Durations: `500ms`, `30s`, `5m`, `2h`, `1d`.\n"
      "- Yes and no: `true` or `false`, `on` or `off`, `yes` or `no`.\n";
  PageVisitor::write<FleetConfig>("", "The keys at the top level.", page, edge_config_page());
  return page;
}

std::string drill_budget_page() {
  std::string page =
      "# Budget of a drill\n\n<!-- Made by meridian-docs from config/params/*.def. Edit those, then run "
      "meridian-docs --write. -->\n\nThe file limits the impact on users while `meridian drill` runs "
      "([operate/drills.md](../operate/drills.md)). Limits count from the moment of the fault. A figure "
      "without a limit is not "
      "judged.\n";
  PageVisitor::write<FailureDrillBudget>("", "The limits at the top level are for all clients.", page);
  return page;
}

std::string origin_config_page() {
  std::string page = page_header("meridian-origin", "Most of these keys can be set with flags instead.");
  PageVisitor::write<OriginServerConfig>("", "The keys at the top level.", page);
  return page;
}

std::string control_config_page() {
  std::string page =
      page_header("meridian-control", "`--listen`, `--data` and `--node` are enough for one node.");
  PageVisitor::write<ControlConfig>("", "The keys at the top level.", page);
  return page;
}

std::string dns_config_page() {
  std::string page = page_header("meridian-dns", "[operate/dns.md](../operate/dns.md) has an example.");
  PageVisitor::write<DnsConfig>("", "The keys at the top level.", page);
  return page;
}

std::string lab_world_config_page() {
  std::string page =
      "# A world for meridian-lab\n\n"
      "<!-- Made by meridian-docs from config/params/*.def. Edit those, then run meridian-docs --write. "
      "-->\n\n"
      "`meridian-lab --world FILE` reads a YAML file ([operate/lab.md](../operate/lab.md)). With `--check` "
      "it reports every "
      "mistake in the file and exits. Unknown and repeated keys are refused. "
      "[world.yaml](../../config/examples/world.yaml) is the world that the lab starts without a file.\n\n"
      "- Durations: `500ms`, `30s`, `5m`, `2h`, `1d`.\n"
      "- Bandwidths: `9600bit`, `512kbit`, `100mbit`, `1gbit`.\n";
  PageVisitor::write<LabTopologyConfig>("", "The keys at the top level.", page);
  return page;
}

}  // namespace meridian::docs

#include "control-plane/cli/config_commands.h"
#include "control-plane/cli/output.h"
#include "control-plane/cli/table.h"

// Answers of the API about configuration, as people read them.
namespace meridian::cli {
namespace {

const std::vector<wire::Json>& items_of(const wire::Json& json, std::string_view name) {
  static const std::vector<wire::Json> kNone;
  const wire::Json* const value = json.find(name);
  return value == nullptr ? kNone : value->items();
}

// One line, without what could drive a terminal.
std::string in_one_line(std::string_view text) { return without_controls(text, ' '); }

std::string wait_text(const wire::Json& stage) {
  const wire::Json* const wait = stage.find("wait_ms");
  const std::uint64_t ms = wait == nullptr ? 0 : wait->number().value_or(0);
  if (ms == 0) return "";
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

void append_edge_row(const wire::Json& edge, std::vector<std::vector<std::string>>& rows) {
  const wire::Json* const silent = edge.find("silent");
  const wire::Json* const refused = edge.find("refused");
  const std::string version = text_of(edge, "version"), wanted = text_of(edge, "wanted");
  std::string state = version == wanted ? "ok" : "waiting";
  if (refused != nullptr && text_of(*refused, "version") == wanted)
    state = "refused: " + text_of(*refused, "why");
  if (silent != nullptr && silent->flag()) state = "silent";
  rows.push_back(
      {text_of(edge, "name"), text_of(edge, "region"), version.empty() ? "-" : version, wanted, state});
}

}  // namespace

std::string plan_as_text(const wire::Json& plan) {
  std::string text;
  for (const wire::Json& change : items_of(plan, "changes")) {
    const std::string kind = text_of(change, "change");
    const std::string sign = kind == "added" ? "+" : kind == "removed" ? "-" : "~";
    const std::string name = text_of(change, "name");
    text += sign + " " + text_of(change, "part") + (name.empty() ? "" : " " + in_one_line(name)) + "\n";
    for (const wire::Json& key : items_of(change, "keys")) {
      const std::string before = text_of(key, "before");
      text += "    " + in_one_line(text_of(key, "key")) + ": ";
      if (kind == "changed") text += (before.empty() ? "none" : in_one_line(before)) + " -> ";
      const std::string after = text_of(key, "after");
      text += (after.empty() ? "none" : in_one_line(after)) + "\n";
    }
    if (const wire::Json* const omitted = change.find("omitted_keys"))
      text += "    " + in_one_line(omitted->text()) + " more keys are not shown\n";
  }
  if (text.empty()) return "nothing changes\n";
  std::vector<std::vector<std::string>> rows = {{"STAGE", "WAIT", "EDGES"}};
  for (const wire::Json& stage : items_of(plan, "stages")) {
    constexpr std::size_t kMostNamed = 8;
    const std::vector<wire::Json>& edges = items_of(stage, "edges");
    std::string names;
    for (std::size_t i = 0; i < edges.size() && i < kMostNamed; ++i)
      names.append(i == 0 ? "" : " ").append(edges[i].text());
    if (edges.size() > kMostNamed) names += " and " + std::to_string(edges.size() - kMostNamed) + " more";
    rows.push_back({text_of(stage, "stage"), wait_text(stage), names.empty() ? "none" : names});
  }
  return text + "\n" + table(rows) + "\nversion " + text_of(plan, "version") + " affects " +
         text_of(plan, "touched") + (text_of(plan, "touched") == "1" ? " edge\n" : " edges\n");
}

std::string status_as_text(const wire::Json& status) {
  // A rollback is in force itself; the version that was rolled back is the one that it replaces.
  const std::string restores = text_of(status, "restores");
  std::string text = "version " + text_of(status, "version") + ": " +
                     (restores.empty() ? text_of(status, "state") : "in force, restores version " + restores);
  const std::string why = text_of(status, "why"), message = text_of(status, "message");
  if (!why.empty()) text += " (" + in_one_line(why) + ")";
  text += "\n";
  if (!message.empty()) text += "  " + in_one_line(message) + "\n";
  const wire::Json* const current = status.find("stage");
  const std::vector<wire::Json>& stages = items_of(status, "stages");
  for (std::size_t i = 0; i < stages.size(); ++i) {
    const std::uint64_t at = current == nullptr ? 0 : current->number().value_or(0);
    text += (i < at ? "  done     " : i == at ? "  now      " : "  later    ") + text_of(stages[i], "stage");
    const wire::Json* const progress = status.find("progress");
    if (i == at && progress != nullptr)
      text += ": " + text_of(*progress, "running") + " of " + text_of(*progress, "edges") + " edges run it";
    text += "\n";
  }
  std::vector<std::vector<std::string>> rows = {{"EDGE", "REGION", "RUNS", "WANTED", "STATE"}};
  for (const wire::Json& edge : items_of(status, "edges")) append_edge_row(edge, rows);
  return rows.size() == 1 ? text : text + "\n" + table(rows);
}

}  // namespace meridian::cli

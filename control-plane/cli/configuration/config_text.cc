#include "control-plane/cli/configuration/config_commands.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"

// Text formatting of the API's configuration responses.
namespace meridian::cli {
namespace {

const std::vector<wire::Json>& json_array_items(const wire::Json& json, std::string_view name) {
  static const std::vector<wire::Json> kNone;
  const wire::Json* const value = json.find(name);
  return value == nullptr ? kNone : value->items();
}

// Replaces newlines and other terminal control characters with spaces.
std::string in_one_line(std::string_view text) { return replace_control_chars(text, ' '); }

std::string wait_text(const wire::Json& stage) {
  const wire::Json* const wait = stage.find("wait_ms");
  const std::uint64_t ms = wait == nullptr ? 0 : wait->number().value_or(0);
  if (ms == 0) return "";
  return ms % 1000 == 0 ? std::to_string(ms / 1000) + "s" : std::to_string(ms) + "ms";
}

void append_edge_row(const wire::Json& edge, std::vector<std::vector<std::string>>& rows) {
  const wire::Json* const silent = edge.find("silent");
  const wire::Json* const refused = edge.find("refused");
  const std::string version = json_member_text(edge, "version"), wanted = json_member_text(edge, "wanted");
  std::string state = version == wanted ? "ok" : edge.find("stopping") != nullptr ? "stopping" : "waiting";
  if (refused != nullptr && json_member_text(*refused, "version") == wanted)
    state = "refused: " + json_member_text(*refused, "why");
  if (silent != nullptr && silent->as_bool()) state = "silent";
  rows.push_back({json_member_text(edge, "name"), json_member_text(edge, "region"),
                  version.empty() ? "-" : version, wanted, state});
}

}  // namespace

std::string format_config_plan(const wire::Json& plan) {
  std::string text;
  for (const wire::Json& change : json_array_items(plan, "changes")) {
    const std::string kind = json_member_text(change, "change");
    const std::string sign = kind == "added" ? "+" : kind == "removed" ? "-" : "~";
    const std::string name = json_member_text(change, "name");
    text +=
        sign + " " + json_member_text(change, "part") + (name.empty() ? "" : " " + in_one_line(name)) + "\n";
    for (const wire::Json& key : json_array_items(change, "keys")) {
      const std::string before = json_member_text(key, "before");
      text += "    " + in_one_line(json_member_text(key, "key")) + ": ";
      if (kind == "changed") text += (before.empty() ? "none" : in_one_line(before)) + " -> ";
      const std::string after = json_member_text(key, "after");
      text += (after.empty() ? "none" : in_one_line(after)) + "\n";
    }
    if (const wire::Json* const omitted = change.find("omitted_keys"))
      text += "    " + in_one_line(omitted->text()) + " more keys are not shown\n";
  }
  if (text.empty()) return "nothing changes\n";
  std::vector<std::vector<std::string>> rows = {{"STAGE", "WAIT", "EDGES"}};
  for (const wire::Json& stage : json_array_items(plan, "stages")) {
    constexpr std::size_t kMaxNamed = 8;
    const std::vector<wire::Json>& edges = json_array_items(stage, "edges");
    std::string names;
    for (std::size_t i = 0; i < edges.size() && i < kMaxNamed; ++i)
      names.append(i == 0 ? "" : " ").append(edges[i].text());
    if (edges.size() > kMaxNamed) names += " and " + std::to_string(edges.size() - kMaxNamed) + " more";
    rows.push_back({json_member_text(stage, "stage"), wait_text(stage), names.empty() ? "none" : names});
  }
  return text + "\n" + format_table(rows) + "\nversion " + json_member_text(plan, "version") + " affects " +
         json_member_text(plan, "touched") +
         (json_member_text(plan, "touched") == "1" ? " edge\n" : " edges\n");
}

std::string format_rollout_status(const wire::Json& status) {
  // If the newest version is a rollback, print "in force, restores version N" instead of the rollout state.
  const std::string restores = json_member_text(status, "restores");
  std::string text =
      "version " + json_member_text(status, "version") + ": " +
      (restores.empty() ? json_member_text(status, "state") : "in force, restores version " + restores);
  const std::string why = json_member_text(status, "why"), message = json_member_text(status, "message");
  if (!why.empty()) text += " (" + in_one_line(why) + ")";
  text += "\n";
  if (!message.empty()) text += "  " + in_one_line(message) + "\n";
  const wire::Json* const current = status.find("stage");
  const std::vector<wire::Json>& stages = json_array_items(status, "stages");
  for (std::size_t i = 0; i < stages.size(); ++i) {
    const std::uint64_t at = current == nullptr ? 0 : current->number().value_or(0);
    text += (i < at    ? "  done     "
             : i == at ? "  now      "
                       : "  later    ") +
            json_member_text(stages[i], "stage");
    const wire::Json* const progress = status.find("progress");
    if (i == at && progress != nullptr)
      text += ": " + json_member_text(*progress, "running") + " of " + json_member_text(*progress, "edges") +
              " edges run it";
    text += "\n";
  }
  std::vector<std::vector<std::string>> rows = {{"EDGE", "REGION", "RUNS", "WANTED", "STATE"}};
  for (const wire::Json& edge : json_array_items(status, "edges")) append_edge_row(edge, rows);
  return rows.size() == 1 ? text : text + "\n" + format_table(rows);
}

}  // namespace meridian::cli

#include "control-plane/cli/help_options.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/check.h"

namespace meridian::cli {
namespace {

struct HelpGroup {
  std::string_view task;
  std::vector<std::string_view> commands;
};

void group_commands_by_task(CLI::App& app) {
  const HelpGroup groups[] = {
      {"access", {"login", "console", "token", "join-token", "authority"}},
      {"monitoring", {"status", "logs", "top", "usage", "notify", "prometheus-config", "doctor"}},
      {"incidents", {"acknowledge", "block", "unblock", "blocks", "timeline", "why", "drill"}},
      {"sites and their cache", {"advise", "purge", "sign", "config", "secret", "certificates", "explain"}},
      {"edges and steering", {"edge", "region", "geo", "map", "dns", "bird"}},
      {"the control plane's log", {"state", "log", "store", "backup", "recovery"}},
      {"shells", {"completion", "names"}},
  };
  for (CLI::App* const command : app.get_subcommands(nullptr)) {
    const auto* const group = std::ranges::find_if(groups, [&](const HelpGroup& each) {
      return std::ranges::count(each.commands, command->get_name()) > 0;
    });
    CHECK(group != std::end(groups));
    command->group(std::string("Subcommands for ").append(group->task));
  }
}

// `path` names the command, such as "config apply". The program itself has an empty path, and lists all
// statuses.
std::string describe_exit_statuses(const CLI::App& command, const std::string& path) {
  const auto has = [&](const char* option) { return command.get_option_no_throw(option) != nullptr; };
  const std::pair<bool, std::string_view> statuses[] = {
      {true, "0  success"},
      {true, "1  the request was refused, or is wrong"},
      {true, "2  the command line is wrong"},
      {path != "completion" && path != "sign", "3  the outcome is unknown: run the command again"},
      {has("--wait") || path == "purge status" || path == "block" || path == "unblock",
       "4  the change is in the log, but not every edge has applied it in time"},
      {path == "purge",
       "5  the purge is in the log, but not every edge has proven that it serves nothing older"},
      {has("--budget"), "6  the drill has finished, and the impact on users exceeded its budget"},
      {has("--i-mean-it"), "7  the drill is possible, but did not run: add --i-mean-it"},
      {path == "status", "8  `status`: a problem is open"},
      {path == "status", "9  `status`: there is no evidence that all is well"},
  };
  std::string text = "Exit status:\n";
  for (const auto& [applies, line] : statuses) {
    if (applies || path.empty()) text.append("  ").append(line).append("\n");
  }
  return text;
}

void set_help_footers(CLI::App& command, const std::string& path) {
  constexpr std::string_view kLoginNote =
      "`meridian login` writes the login to $MERIDIAN_LOGIN, or to ~/.config/meridian/login.json. Only its "
      "owner can read that file.\n";
  command.footer(std::string(path.empty() || path == "login" ? kLoginNote : "") +
                 describe_exit_statuses(command, path));
  for (CLI::App* const below : command.get_subcommands(nullptr))
    set_help_footers(*below, (path.empty() ? "" : path + " ") + below->get_name());
}

}  // namespace

void arrange_help(CLI::App& app) {
  group_commands_by_task(app);
  set_help_footers(app, "");
}

}  // namespace meridian::cli

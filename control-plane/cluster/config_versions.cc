#include "control-plane/cluster/config_versions.h"

#include <utility>

#include "lib/base/digest.h"

namespace meridian::control {
namespace {

wire::RolloutPlan immediate_rollout_plan() {
  wire::RolloutPlan plan;
  plan.stages.emplace_back();
  return plan;
}

}  // namespace

const ConfigVersion* default_rollback_version(const ConfigHistory& history) {
  const wire::FleetConfigVersions& fleet = history.current_fleet_config();
  if (fleet.rollout() != nullptr && fleet.stable_version() != nullptr)
    return history.find_version(fleet.stable_version()->version);
  if (fleet.stable_version() == nullptr) return nullptr;
  const auto& versions = history.versions();
  for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
    const bool was_in_force =
        (*version)->outcome == ConfigRolloutStatus::kFinished && !(*version)->was_rolled_back;
    if (was_in_force && (*version)->digest != fleet.stable_version()->digest && (*version)->text != nullptr)
      return version->get();
  }
  return nullptr;
}

wire::ConfigLogEntry make_config_entry(const ConfigHistory& history, std::string text, std::string message) {
  wire::ConfigLogEntry entry;
  entry.version = history.current_fleet_config().latest_version_number() + 1;
  entry.digest = sha256_hex(text);
  entry.text = std::move(text);
  entry.message = std::move(message);
  return entry;
}

wire::ConfigLogEntry make_rollback_entry(const ConfigHistory& history, const ConfigVersion& to,
                                         std::string message) {
  wire::ConfigLogEntry entry = make_config_entry(history, *to.text, std::move(message));
  entry.restores = to.number;
  entry.plan = immediate_rollout_plan();
  return entry;
}

std::vector<LogCommand> make_config_commands(const LogCommand& prototype, wire::ConfigLogEntry entry) {
  std::vector<std::string> pieces = wire::split_into_entry_chunks(entry.text);
  std::vector<LogCommand> commands(pieces.size(), prototype);
  for (std::size_t i = 0; i + 1 < pieces.size(); ++i) {
    commands[i].kind = "config-part";
    commands[i].key.clear();
    commands[i].payload = serialize(wire::ConfigChunkLogEntry{entry.digest, i, std::move(pieces[i])});
  }
  entry.parts = pieces.size() - 1;
  entry.text = std::move(pieces.back());
  commands.back().kind = "config";
  commands.back().payload = serialize(entry);
  return commands;
}

void append_config(ClusterLog& log, const LogCommand& prototype, wire::ConfigLogEntry entry,
                   ClusterLog::AppendCallback done) {
  std::vector<LogCommand> commands = make_config_commands(prototype, std::move(entry));
  // A failed part also fails the final entry, and the caller receives that error.
  for (std::size_t i = 0; i + 1 < commands.size(); ++i)
    log.append(std::move(commands[i]), [](const Result<AppendReceipt>&) {});
  log.append(std::move(commands.back()), std::move(done));
}

}  // namespace meridian::control

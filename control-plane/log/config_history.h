#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/log/entry.h"
#include "lib/wire/fleet_config.h"

namespace meridian::control {

// The outcome of a version.
enum class ConfigOutcome : std::uint8_t { kRollingOut, kFinished, kRolledBack };
std::string_view name_of(ConfigOutcome outcome);

// Tells plans apart, so that a retry of the same request is recognised.
std::uint64_t rollout_plan_digest(const wire::RolloutPlan& plan);

// A version as the log has it.
struct ConfigVersion {
  std::uint64_t number = 0;
  std::string digest;
  std::shared_ptr<const std::string>
      text;               // nullptr: forgotten, as it is old and there were large ones since
  std::uint64_t seq = 0;  // of the entry that made it
  std::int64_t time_ms = 0;
  std::string author;
  std::string message;
  std::uint64_t restores = 0;  // not 0: this version is a rollback to that one
  std::uint64_t plan = 0;      // digest_of() its plan
  ConfigOutcome outcome = ConfigOutcome::kRollingOut;
  // A rollback has replaced its document, perhaps in another version. Restored only by its number.
  bool was_rolled_back = false;
};

// The versions of the fleet's configuration, and which of them edges should run. Part of State: a pure fold
// of the log, with constants for limits. Copies share the texts.
class ConfigHistory {
 public:
  static constexpr std::size_t kMaxVersions = 200;
  static constexpr std::size_t kMaxTextBytes = 8 * 1024 * 1024;

  const wire::FleetConfig& fleet() const { return fleet_; }
  // Oldest first.
  const std::vector<std::shared_ptr<const ConfigVersion>>& versions() const { return versions_; }
  // Returns nullptr if there was no such version, or it is no longer kept.
  const ConfigVersion* version(std::uint64_t number) const;
  const ConfigVersion* newest() const { return versions_.empty() ? nullptr : versions_.back().get(); }

  // Applies an entry of one of FleetConfig's kinds. False: the entry does not fit the current state.
  [[nodiscard]] bool apply(const LogEntry& entry);

  void write(wire::JsonWriter& to) const;
  [[nodiscard]] static Result<ConfigHistory> parse(const wire::Json& json);

 private:
  void set_outcome(std::uint64_t number, ConfigOutcome outcome);
  // Marks all versions with this document as replaced by a rollback.
  void mark_rolled_back(const wire::FleetConfigVersion& document);
  void evict_old_versions();

  wire::FleetConfig fleet_;
  std::vector<std::shared_ptr<const ConfigVersion>> versions_;
};

}  // namespace meridian::control

#include "edge/server/config_loader.h"

#include <utility>

#include "config/check/check.h"
#include "config/derived/memory_budget.h"
#include "lib/base/processors.h"
#include "lib/http/text/regex_memory.h"

namespace meridian::edge {

ConfigLoader::ConfigLoader(Load load_file, ActiveSites& sites, stats::ThreadCounters& counters, Logger logger)
    : fleet_(ssd::system_disk(), std::move(load_file)),
      sites_(sites),
      counters_(counters),
      logger_(std::move(logger)) {
  // The checks of the first load compile expressions before the budget is known.
  http::RegexMemory::set_permanent_allowance(MemoryProbe().sample().free_bytes / 8);
}

Result<config::EdgeConfig> ConfigLoader::load() {
  Result<config::EdgeConfig> config = fleet_.load_effective_config();
  if (!config) return config;
  sites_.tolerate_unreadable_key_files(fleet_.must_accept_bad_key_files());
  apply_memory_budget(*config);
  if (const std::string warning = config::memcached_weight_warning(*config); !warning.empty())
    logger_.warning(warning);
  return config;
}

// The available memory is measured only once, because some of the sizes cannot change without a restart.
void ConfigLoader::apply_memory_budget(config::EdgeConfig& config) {
  const MemorySample now = MemoryProbe().sample();
  const bool is_first = available_bytes_ == 0;
  if (is_first) available_bytes_ = config::available_memory_bytes(now, config.overload, predecessor_bytes_);
  const config::MemoryBudgetReport report =
      config::apply_memory_budget(config, {now.limit_bytes, available_bytes_, available_processors()});
  http::RegexMemory::set_permanent_allowance(available_bytes_ / 8);
  if (is_first) logger_.info(report.summary);
  for (const std::string& warning : report.warnings) logger_.warning(warning);
}

void ConfigLoader::apply_fleet_config(const std::shared_ptr<const DesiredFleetConfig>& overlay,
                                      const Actions& actions) {
  const std::string subject =
      "version " + std::to_string(overlay->fleet_config.version) + " of the fleet's configuration ";
  std::string summary;
  bool has_reloaded = false;
  const Result<void> applied = fleet_.validate_and_activate(overlay, [&]() -> Result<void> {
    has_reloaded = true;
    Result<std::string> reloaded = actions.reload();
    if (!reloaded) return Failure(reloaded.error());
    summary = *std::move(reloaded);
    return {};
  });
  logger_.log(
      applied ? LogLevel::kInfo : LogLevel::kError,
      applied ? subject + "is in force: " + summary : subject + "is refused:\n" + applied.error().context);
  // Count the failure here only if no reload ran, because a reload counts its own result.
  if (!has_reloaded) counters_.add(stats::kReloads, stats::ReloadResult::kFailed);
  if (!applied) add_access_rules_of_rejected_config(subject, actions);
}

// Adds the access rules of a rejected fleet configuration to the active sites, so that the paths they protect
// are not left open. Does not use a full reload: that would read the edge's own file again, which may be what
// caused the rejection.
void ConfigLoader::add_access_rules_of_rejected_config(const std::string& subject, const Actions& actions) {
  config::EdgeConfig stricter = sites_.config();
  if (!fleet_.add_rejected_access_rules(stricter)) return;
  sites_.tolerate_unreadable_key_files(true);
  const Result<void> replaced = actions.replace_sites(stricter);
  if (!replaced)
    return logger_.error(subject +
                         "protects paths, but this edge cannot enforce that: " + replaced.error().context);
  sites_.update_access_key_sources();
  logger_.warning(subject +
                  "protects further paths; its `require` holds here although the version is refused");
}

}  // namespace meridian::edge

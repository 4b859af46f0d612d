#include "control-plane/dns/local_drains.h"

#include <algorithm>
#include <chrono>
#include <filesystem>

#include "lib/base/private_file.h"

namespace meridian::name_server {
namespace {

constexpr std::string_view kWithheldLine = "withheld\n";

std::string local_drain_file(const std::string& folder, const std::string& region) {
  return folder + "/drain-" + region;
}

}  // namespace

Result<void> store_local_drain(const std::string& folder, const std::string& region,
                               std::optional<wire::Drain> drain) {
  if (folder.empty())
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "a drain needs a data folder: set observe.data");
  const std::string file = local_drain_file(folder, region);
  if (drain)
    return write_private_file(file, drain->is_withheld ? kWithheldLine : drain->at_once ? "now\n" : "");
  std::error_code error;
  if (std::filesystem::remove(file, error)) sync_directory(folder);
  if (error) return fail(ErrorCode::kIo, ErrorSource::kOperator, file + ": " + error.message());
  return {};
}

LocalDrains::LocalDrains(Dependencies deps)
    : deps_(std::move(deps)), timer_(deps_.loop, [this] {
        if (is_failback_manual_) drain_failed_regions();
        read_files();
      }) {}

void LocalDrains::set_fleet_config(const config::FleetConfig& fleet) {
  regions_.clear();
  for (const config::FleetRegionConfig& region : fleet.regions) regions_.push_back(region.name);
  is_failback_manual_ =
      fleet.health && fleet.steering && fleet.steering->failback == config::FailbackMode::kManual;
  if (is_failback_manual_ && deps_.folder.empty())
    deps_.logger.warning("`failback: manual` has no effect without a data folder: set observe.data");
  read_files();
}

void LocalDrains::end_drain(const std::string& region) {
  if (drained_.contains(region)) set_drain(region, std::nullopt);
}

std::map<std::string, std::int64_t> LocalDrains::ages_ms() const {
  std::map<std::string, std::int64_t> ages;
  for (const auto& [region, drain] : drained_) {
    std::error_code error;
    const auto written = std::filesystem::last_write_time(local_drain_file(deps_.folder, region), error);
    if (error) continue;
    const auto age = std::filesystem::file_time_type::clock::now() - written;
    ages[region] = std::max<std::int64_t>(std::chrono::floor<std::chrono::milliseconds>(age).count(), 0);
  }
  return ages;
}

void LocalDrains::set_drain(const std::string& region, std::optional<wire::Drain> drain) {
  if (const Result<void> stored = store_local_drain(deps_.folder, region, drain); !stored)
    deps_.logger.error("cannot change the drain of region " + region + ": " + stored.error().context);
  drain_at_ms_.erase(region);
  read_files();
}

void LocalDrains::read_files() {
  if (deps_.folder.empty()) return;
  timer_.arm(kPollMs);
  wire::Drains drained;
  std::string names;
  for (const std::string& region : regions_) {
    std::error_code error;
    const std::uintmax_t size = std::filesystem::file_size(local_drain_file(deps_.folder, region), error);
    if (error) continue;
    const bool is_withheld = size == kWithheldLine.size();
    drained[region] = {.at_once = size > 0 && !is_withheld, .is_withheld = is_withheld};
    names += " " + region;
  }
  if (drained == drained_) return;
  drained_ = std::move(drained);
  deps_.logger.info("regions that are drained at this name server:" + (names.empty() ? " none" : names));
  deps_.changed(drained_);
}

void LocalDrains::drain_failed_regions() {
  const std::int64_t now_ms = deps_.loop.now_ms();
  std::map<std::string, std::int64_t> failed;
  for (const std::string& region : deps_.leaderless_failures()) {
    if (std::ranges::count(regions_, region) > 0)
      failed.insert(*drain_at_ms_.try_emplace(region, now_ms + kMinFailureMs).first);
  }
  // If all regions have failed, no client has moved.
  if (failed.size() == regions_.size()) failed.clear();
  drain_at_ms_ = failed;
  for (const auto& [region, due_ms] : failed) {
    if (due_ms <= now_ms && !drained_.contains(region)) set_drain(region, wire::Drain{.is_withheld = true});
  }
}

}  // namespace meridian::name_server

#include "edge/control/fleet_config_loader.h"

#include <cstring>
#include <utility>

#include "config/check/check.h"
#include "config/fleet/fleet_access.h"
#include "config/warnings/warnings.h"
#include "lib/base/digest.h"
#include "lib/base/logger.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kMaxFileBytes = 64 * 1024 * 1024;

std::string name_of_version(const DesiredFleetConfig& overlay) {
  return "version " + std::to_string(overlay.fleet_config.version);
}

std::shared_ptr<const config::SiteParseCache::Pin> pin_sites(const DesiredFleetConfig& overlay) {
  return config::process_site_parse_cache().pin(*overlay.fleet_config.text);
}

std::string serialize_overlay(const DesiredFleetConfig& overlay) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("version").number(overlay.fleet_config.version);
  writer.key("digest").string(overlay.fleet_config.digest).key("self").string(overlay.self);
  writer.key("region").string(overlay.region).key("members").begin_array();
  for (const config::FleetMember& member : overlay.members) {
    // Do not save edges that are leaving the fleet. That state is temporary, and each start restores recent
    // joins and departures from the journal.
    if (member.until_ms != 0) continue;
    writer.begin_object().key("name").string(member.name).key("region").string(member.region);
    writer.key("address").string(member.address.is_valid() ? member.address.to_string() : "");
    writer.key("weight").number(member.weight).key("joined").boolean(member.has_joined).end_object();
  }
  writer.end_array().key("document").string(*overlay.fleet_config.text).end_object();
  return text;
}

Result<DesiredFleetConfig> parse_overlay(std::string_view text) {
  wire::JsonLimits limits;
  limits.bytes = kMaxFileBytes;
  const Result<wire::Json> json = wire::Json::parse(text, limits);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  DesiredFleetConfig overlay;
  overlay.fleet_config.version = fields.read_number("version");
  overlay.fleet_config.digest = fields.read_string("digest", 1, 128);
  overlay.fleet_config.text =
      std::make_shared<const std::string>(fields.read_string("document", 1, wire::kMaxFleetConfigBytes));
  overlay.self = fields.read_string("self", 0, wire::kMaxEdgeNameBytes);
  overlay.region = fields.read_string("region", 0, wire::kMaxRegionBytes);
  const wire::Json* const members = fields.read_array("members", 100'000);
  for (std::size_t i = 0; members != nullptr && i < members->items().size(); ++i) {
    wire::JsonObjectReader inner(members->items()[i], "members[" + std::to_string(i) + "]");
    config::FleetMember& member = overlay.members.emplace_back();
    member.name = inner.read_string("name", 1, wire::kMaxEdgeNameBytes);
    member.region = inner.read_string("region", 0, wire::kMaxRegionBytes);
    if (auto address = SocketAddress::parse(inner.read_string("address", 0, 255))) member.address = *address;
    member.weight = static_cast<unsigned>(inner.read_number("weight", 1000));
    member.has_joined = inner.read_bool("joined");
    if (const auto finished = inner.finish_validation(); !finished) return Failure(finished.error());
  }
  if (fields.ok() && sha256_hex(*overlay.fleet_config.text) != overlay.fleet_config.digest)
    fields.report_invalid("document", "does not match its digest");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return overlay;
}

Failure io_error(const std::string& path, int error) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, path + ": " + std::strerror(error));
}

std::optional<std::string> read_whole_file(ssd::Disk& disk, const std::string& path) {
  const auto file = disk.open(path, {});
  if (!file) return std::nullopt;
  std::string text;
  std::string piece(64 * 1024, '\0');
  for (;;) {
    const ssd::ReadResult read = (*file)->read(text.size(), piece.data(), piece.size());
    if (read.error != 0 || text.size() > kMaxFileBytes) return std::nullopt;
    text.append(piece, 0, read.bytes);
    if (read.bytes == 0) return text;
  }
}

}  // namespace

Result<config::EdgeConfig> FleetConfigLoader::merge_with_local_config(
    const config::EdgeConfig& own, const DesiredFleetConfig& overlay,
    std::vector<std::string>* warnings) const {
  config::LoadMemoryGuard guard(memory_check_);
  config::EdgeConfig local = own;
  local.region = overlay.region;
  Result<config::EdgeConfig> config = config::build_effective_edge_config(
      local, *overlay.fleet_config.text, name_of_version(overlay), overlay.self, overlay.members, warnings);
  if (guard.is_exhausted()) return config::LoadMemoryGuard::failure();
  if (config) config->version = own.version + "+" + std::to_string(overlay.fleet_config.version);
  return config;
}

PreparedConfig FleetConfigLoader::prepare(std::shared_ptr<const DesiredFleetConfig> overlay) {
  PreparedConfig prepared = [&] {
    const MutexLock lock(read_mutex_);
    config::LoadMemoryGuard guard(memory_check_);
    Result<config::EdgeConfig> local = load_local_();
    if (guard.is_exhausted()) local = config::LoadMemoryGuard::failure();
    return PreparedConfig{std::move(overlay), ++reads_, std::move(local)};
  }();
  if (!prepared.local || prepared.overlay == nullptr) return prepared;
  prepared.parsed_sites = pin_sites(*prepared.overlay);
  prepared.merged = merge_with_local_config(*prepared.local, *prepared.overlay, &prepared.warnings);
  return prepared;
}

void FleetConfigLoader::with_prepared(PreparedConfig prepared, const std::function<void()>& reload) {
  prepared_ = std::move(prepared);
  reload();
  prepared_.reset();
}

PreparedConfig FleetConfigLoader::take_prepared(const std::shared_ptr<const DesiredFleetConfig>& overlay) {
  std::optional<PreparedConfig> offered = std::exchange(prepared_, std::nullopt);
  PreparedConfig prepared = offered && offered->overlay == overlay && offered->read_number >= last_used_read_
                                ? *std::move(offered)
                                : prepare(overlay);
  last_used_read_ = prepared.read_number;
  return prepared;
}

Result<config::EdgeConfig> FleetConfigLoader::load_effective_config() {
  PreparedConfig prepared = take_prepared(current_);
  Result<config::EdgeConfig> own = std::move(prepared.local);
  if (!own || !config::has_control_plane(*own)) return own;
  if (!was_read_) restore_from_disk(*own);
  is_awaiting_first_config_ = current_ == nullptr && own->sites.empty();
  if (current_ != nullptr)
    own = prepared.merged ? *std::move(prepared.merged) : merge_with_local_config(*own, *current_);
  else if (own->peers && own->peers->members.empty())
    config::remove_peer_config(*own);
  if (own) add_rejected_access_rules(*own);
  return own;
}

bool FleetConfigLoader::add_rejected_access_rules(config::EdgeConfig& to) const {
  if (refused_ == nullptr) return false;
  config::LoadMemoryGuard guard(memory_check_);
  const auto sites = pin_sites(*refused_);
  const bool has_added = config::add_access_requirements(*refused_->fleet_config.text, to);
  if (guard.is_exhausted())
    process_logger().error(name_of_version(*refused_) +
                           " is too large to read, so this edge cannot enforce any new `require` in it");
  return has_added;
}

bool FleetConfigLoader::reject_stored_version(const Error& reason) {
  if (current_ == nullptr) return false;
  const std::shared_ptr<const DesiredFleetConfig> stored = std::exchange(current_, nullptr);
  current_sites_ = nullptr;
  if (refused_ == nullptr) refused_ = stored;
  process_logger().error("the stored " + name_of_version(*stored) + " is refused: " + reason.context);
  publish_status(wire::RejectedConfigVersion{stored->fleet_config.version, reason.context});
  return true;
}

// Reads a stored fleet configuration. Returns nullptr if the file is missing, empty or damaged.
std::shared_ptr<const DesiredFleetConfig> FleetConfigLoader::read_overlay_file(const std::string& path) {
  const auto text = read_whole_file(disk_, path);
  if (!text || text->empty()) return nullptr;
  Result<DesiredFleetConfig> overlay = parse_overlay(*text);
  return overlay ? std::make_shared<const DesiredFleetConfig>(*std::move(overlay)) : nullptr;
}

void FleetConfigLoader::restore_from_disk(const config::EdgeConfig& own) {
  was_read_ = true;
  path_ = own.control->data_folder + "/fleet.json";
  refused_path_ = own.control->data_folder + "/fleet-refused.json";
  refused_ = read_overlay_file(refused_path_);
  std::shared_ptr<const DesiredFleetConfig> stored = read_overlay_file(path_);
  // Ignore a stored version that is damaged or conflicts with the local file; the control plane will send a
  // new version.
  if (stored == nullptr) return;
  auto sites = pin_sites(*stored);
  // After a lack of memory, the caller decides whether to start without the version.
  if (const auto merged = merge_with_local_config(own, *stored);
      merged || merged.error().context == config::LoadMemoryGuard::kMessage) {
    current_ = std::move(stored);
    current_sites_ = std::move(sites);
    publish_status(std::nullopt);
  } else if (refused_ == nullptr) {
    refused_ = std::move(stored);
  }
}

Result<void> FleetConfigLoader::write_overlay_file(const std::string& path,
                                                   const DesiredFleetConfig* overlay) {
  const std::string text = overlay == nullptr ? "" : serialize_overlay(*overlay);
  const std::string fresh = path + ".new";
  const auto file = disk_.open(fresh, {.truncate = true});
  if (!file) return Failure(file.error());
  if (const int error = (*file)->write(0, text.data(), text.size()); error != 0)
    return io_error(fresh, error);
  if (const int error = (*file)->sync(); error != 0) return io_error(fresh, error);
  if (const int error = disk_.rename(fresh, path); error != 0) return io_error(path, error);
  return {};
}

Result<void> FleetConfigLoader::try_activate_version(const std::shared_ptr<const DesiredFleetConfig>& overlay,
                                                     const std::function<Result<void>()>& swap) {
  PreparedConfig prepared = take_prepared(overlay);
  const Result<config::EdgeConfig>& checked = prepared.merged ? *prepared.merged : prepared.local;
  if (!checked) return Failure(checked.error());
  if (is_trying_) {
    for (const std::string& warning : prepared.warnings) process_logger().warning(warning);
    if (auto found =
            config::check_access_files(*checked, *overlay->fleet_config.text, name_of_version(*overlay));
        !found)
      return found;
  }
  // A full disk says nothing about the version, and a refusal would roll it back in the whole fleet. After a
  // restart, the journal or the control plane supplies the version again.
  const Result<void> saved = write_overlay_file(path_, overlay.get());
  if (!saved)
    process_logger().error("cannot save " + name_of_version(*overlay) +
                           " for the next start: " + saved.error().context);
  const std::shared_ptr<const DesiredFleetConfig> before = std::exchange(current_, overlay);
  auto sites_before = std::exchange(current_sites_, prepared.parsed_sites);
  Result<void> swapped;
  with_prepared(std::move(prepared), [&] { swapped = swap(); });
  if (swapped) return {};
  current_ = before;
  current_sites_ = std::move(sites_before);
  if (!saved) return swapped;
  // Restore the file, because the new version did not take effect.
  if (auto written = write_overlay_file(path_, before.get()); !written) return written;
  return swapped;
}

Result<void> FleetConfigLoader::validate_and_activate(
    const std::shared_ptr<const DesiredFleetConfig>& overlay, const std::function<Result<void>()>& swap) {
  const std::shared_ptr<const DesiredFleetConfig> refused_before = refused_;
  const std::uint64_t version = overlay->fleet_config.version;
  is_trying_ = current_ == nullptr || current_->fleet_config.digest != overlay->fleet_config.digest;
  // Keep the rejected version (`refused_`) if it is newer and this call only replays the active version. A
  // crash may have lost it from the journal, and its access rules must stay in force. This case is never a
  // rollback, which gets a new version number.
  const bool is_behind = !is_trying_ && current_->fleet_config.version == version && refused_ != nullptr &&
                         refused_->fleet_config.version > version;
  if (!is_behind) refused_ = nullptr;
  Result<void> tried = try_activate_version(overlay, swap);
  is_trying_ = false;
  if (!tried && !is_behind) refused_ = overlay;
  // Save the rejected configuration, so that its access control rules also apply after a restart. A write
  // error is ignored, because the next start recovers that configuration from the journal.
  if (refused_ != refused_before) static_cast<void>(write_overlay_file(refused_path_, refused_.get()));
  if (tried) {
    publish_status(std::nullopt);
  } else {
    publish_status(
        wire::RejectedConfigVersion{version, tried.error().context.substr(0, wire::kMaxReasonBytes)});
  }
  return tried;
}

void FleetConfigLoader::publish_status(std::optional<wire::RejectedConfigVersion> refused) {
  MutexLock lock(mutex_);
  status_.version = current_ == nullptr ? 0 : current_->fleet_config.version;
  status_.digest = current_ == nullptr ? "" : current_->fleet_config.digest;
  status_.refused = std::move(refused);
}

FleetConfigStatus FleetConfigLoader::status() const {
  MutexLock lock(mutex_);
  return status_;
}

}  // namespace meridian::edge

#include "edge/server/secret_updater.h"

#include <set>
#include <utility>

#include "config/fleet/recent_fleet_configs.h"
#include "config/fleet/secret_references.h"
#include "config/fleet/secret_value_checker.h"

namespace meridian::edge {
namespace {

std::string list_secret_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMaxNamed = 10;
  std::string text;
  for (std::size_t i = 0; i < names.size() && i < kMaxNamed; ++i) text.append(i == 0 ? "" : ", ") += names[i];
  return names.size() > kMaxNamed ? text + " and others" : text;
}

std::vector<config::SecretReference> active_secret_references(const FleetConfigLoader& loader) {
  const std::shared_ptr<const DesiredFleetConfig>& active = loader.active_version();
  if (active == nullptr) return {};
  config::Warnings unread;
  const auto fleet = config::parse_shared_fleet_config(*active->fleet_config.text, "document", unread);
  return fleet ? config::find_secret_references(**fleet) : std::vector<config::SecretReference>();
}

}  // namespace

SecretUpdater::SecretUpdater(const config::EdgeConfig& config, bool is_upgrade, Dependencies parts)
    : deps_(std::move(parts)),
      link_(config.control.value_or(config::ControlLinkConfig())),
      folder_(config::secrets_folder(config)),
      applied_(folder_.read_all()),
      must_reload_(is_upgrade && !applied_.empty()),
      wait_(deps_.loop, [this] { end_wait(); }) {}

bool SecretUpdater::is_ready_for(const wire::FleetConfigVersion& version) {
  const bool may_need_secrets = config::may_refer_to_secrets(*version.text);
  if (stream_ == nullptr && (may_need_secrets || !applied_.empty())) start_stream();
  if (!may_need_secrets || version.version <= covered_version_ ||
      version.digest == deps_.fleet_config.status().digest)
    return true;
  if (std::exchange(awaited_version_, version.version) != version.version && !wait_.is_armed())
    wait_.arm(kMaxWaitMs);
  return !wait_.is_armed();
}

void SecretUpdater::start_stream() {
  const auto post = [this, &loop = deps_.loop, token = cancellation_.token()](ReceivedSecrets received) {
    loop.post([this, token, received = std::move(received)] {
      if (!token.is_cancelled()) on_received(received);
    });
  };
  auto stream = SecretStreamClient::start({link_, deps_.nodes, folder_, post, deps_.logger});
  if (!stream) return deps_.logger.error("cannot follow the fleet's secrets: " + stream.error().context);
  stream_ = *std::move(stream);
}

void SecretUpdater::on_received(ReceivedSecrets received) {
  covered_version_ = received.config_version;
  const bool has_values = received.values != nullptr;
  if (has_values) {
    received_ = std::move(received.values);
    apply_pending_changes();
  }
  const bool is_waiting = wait_.is_armed();
  if (is_waiting ? awaited_version_ <= covered_version_ : has_values && deps_.fleet_config.status().refused)
    end_wait();
}

void SecretUpdater::end_wait() {
  wait_.cancel();
  deps_.apply_fleet_config();
}

void SecretUpdater::apply_pending_changes() {
  if (received_ == nullptr || deps_.is_draining()) return;
  std::vector<std::string> changed;
  for (const auto& [name, value] : applied_) {
    const auto now = received_->find(name);
    if (now == received_->end() || (now->second != value && *now->second != *value)) changed.push_back(name);
  }
  // The active configuration cannot use a secret that is new to this edge, so that needs no reload.
  for (const auto& [name, value] : *received_) {
    if (applied_.contains(name)) continue;
    if (const auto written = folder_.write(name, *value); !written) {
      deps_.logger.error("cannot store a secret: " + written.error().context);
      break;
    }
    applied_.emplace(name, value);
  }
  const std::map<std::string, std::string> logged = std::exchange(refused_, {});
  apply_changes(std::move(changed));
  // A removal waits for the version that no longer uses the secret, which is no fault.
  std::erase_if(refused_, [this](const auto& each) { return !received_->contains(each.first); });
  for (const auto& [name, reason] : refused_) {
    if (const auto known = logged.find(name); known != logged.end() && known->second == reason) continue;
    deps_.logger.error(std::string("the change of the secret ")
                           .append(name)
                           .append(" is refused, and the old value stays in use: ")
                           .append(reason));
  }
}

void SecretUpdater::apply_changes(std::vector<std::string> names) {
  refuse_unfit_values(names);
  if (!std::exchange(must_reload_, false) && names.empty()) return;
  const Result<void> all = try_changes(names);
  if (all) return;
  if (names.empty()) return deps_.logger.error("cannot reload the secrets: " + all.error().context);
  for (const std::string& name : names)
    refused_[name] = "the reload with the new value fails: " + all.error().context;
  // One unusable value must not hold up the others.
  for (std::size_t i = 0; names.size() > 1 && i < names.size() && i < kMaxSingleTries; ++i) {
    std::vector<std::string> one = {names[i]};
    refuse_unfit_values(one);
    if (!one.empty() && try_changes(one)) refused_.erase(names[i]);
  }
}

void SecretUpdater::refuse_unfit_values(std::vector<std::string>& names) {
  if (names.empty()) return;
  const std::vector<config::SecretReference> references = active_secret_references(deps_.fleet_config);
  std::set<std::string> accepted(names.begin(), names.end());
  // A refused key keeps its old value, which can make a new certificate unfit in the next round.
  for (std::size_t before = 0; std::exchange(before, accepted.size()) != accepted.size();) {
    const auto find_value = [&](const std::string& name) -> std::optional<std::string> {
      const SecretValues& values = accepted.contains(name) ? *received_ : applied_;
      const auto value = values.find(name);
      if (value == values.end()) return std::nullopt;
      return *value->second;
    };
    config::SecretValueChecker checker({.find_value = find_value, .reads_files = true});
    for (const config::SecretReference& reference : references) {
      if (!accepted.contains(reference.name)) continue;
      const std::string& defect = checker.find_defect(reference);
      if (defect.empty()) continue;
      refused_[reference.name] = "the new value for " + reference.path + " " + defect;
      accepted.erase(reference.name);
    }
  }
  names.assign(accepted.begin(), accepted.end());
}

Result<void> SecretUpdater::try_changes(const std::vector<std::string>& names) {
  Result<void> result;
  for (std::size_t i = 0; result && i < names.size(); ++i) result = store(names[i], *received_);
  if (result) {
    if (const Result<std::string> reloaded = deps_.reload(); !reloaded) result = Failure(reloaded.error());
  }
  for (const std::string& name : names) {
    if (!result) {
      if (const auto restored = store(name, applied_); !restored)
        deps_.logger.error("cannot restore a secret: " + restored.error().context);
    } else if (const auto now = received_->find(name); now != received_->end()) {
      applied_[name] = now->second;
    } else {
      applied_.erase(name);
    }
  }
  if (result && !names.empty())
    deps_.logger.info("the change of the secrets " + list_secret_names(names) + " is in force");
  return result;
}

Result<void> SecretUpdater::store(const std::string& name, const SecretValues& values) const {
  const auto value = values.find(name);
  return value == values.end() ? folder_.remove(name) : folder_.write(name, *value->second);
}

}  // namespace meridian::edge

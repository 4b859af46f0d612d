#include "edge/server/secret_updater.h"

#include <utility>

#include "config/secret_references.h"

namespace meridian::edge {
namespace {

std::string list_secret_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMaxNamed = 10;
  std::string text;
  for (std::size_t i = 0; i < names.size() && i < kMaxNamed; ++i) text.append(i == 0 ? "" : ", ") += names[i];
  return names.size() > kMaxNamed ? text + " and others" : text;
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
  auto stream = SecretStreamClient::start({link_, deps_.tls, folder_, post, deps_.logger});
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
  if (!std::exchange(must_reload_, false) && changed.empty()) return;
  const Result<void> all = try_changes(changed);
  if (all) return;
  deps_.logger.error("the change of the secrets " + list_secret_names(changed) +
                     " is refused, and the old values stay in use:\n" + all.error().context);
  // One unusable value must not hold up the others.
  for (std::size_t i = 0; changed.size() > 1 && i < changed.size() && i < kMaxSingleTries; ++i)
    static_cast<void>(try_changes({changed[i]}));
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

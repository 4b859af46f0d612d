#include "edge/announce/route_announcer.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

using config::RoutePreference;

namespace {

constexpr std::array kPreferences = {RoutePreference::kNone, RoutePreference::kLow, RoutePreference::kNormal};

std::size_t preference_index(RoutePreference preference) { return static_cast<std::size_t>(preference); }

}  // namespace

const RouteAnnouncer::AddressState* RouteAnnouncer::find_address_state(
    const SocketAddress& address, const std::vector<AddressState>& among) const {
  const auto found = std::find_if(among.begin(), among.end(),
                                  [&](const AddressState& state) { return state.address == address; });
  return found == among.end() ? nullptr : &*found;
}

Result<void> RouteAnnouncer::add_local_addresses(const std::optional<config::AnnounceConfig>& next) {
  if (!next || is_ending_) return {};
  if (address_states_.empty() && !devices_[0]) config_ = *next;
  // If the edge is already announcing, add new addresses only temporarily. announce() makes them permanent;
  // if the new configuration is rejected, they are removed at `until_ms`.
  const std::int64_t until_ms = max_preference_ == RoutePreference::kNone
                                    ? 0
                                    : loop_.clock().mono_ms() + std::max<std::int64_t>(config_.settle_ms, 1);
  for (const SocketAddress& address : next->addresses) {
    if (find_address_state(address, address_states_) == nullptr)
      address_states_.push_back({address, RoutePreference::kNone, until_ms});
  }
  if (until_ms != 0 && !timer_.is_armed()) timer_.arm(config_.settle_ms + 1);
  if (auto opened = open_devices(); !opened) return opened;
  return sync_device_addresses(false);
}

Result<void> RouteAnnouncer::announce(const std::optional<config::AnnounceConfig>& config,
                                      DesiredBgpAnnouncements desired) {
  if (is_ending_ || (!config && address_states_.empty())) return {};
  if (config) {
    const std::string device = devices_[0] ? config_.device : config->device;
    config_ = *config;
    config_.device = device;
  }
  for (const std::string& why : desired.refused) {
    if (std::find(desired_.refused.begin(), desired_.refused.end(), why) == desired_.refused.end())
      logger_.warning(why);
  }
  desired_ = std::move(desired);
  max_preference_ = RoutePreference::kNormal;
  return reconcile_addresses();
}

// Moves every address to the device that matches its desired preference.
Result<void> RouteAnnouncer::reconcile_addresses() {
  const std::int64_t now_ms = loop_.clock().mono_ms();
  std::vector<AddressState> next;
  next.reserve(desired_.all.size());
  for (const DesiredBgpAnnouncement& entry : desired_.all)
    next.push_back({entry.address, std::min(entry.preference, max_preference_), 0,
                    !std::ranges::contains(config_.addresses, entry.address)});
  for (const AddressState& old : address_states_) {
    if (find_address_state(old.address, next) != nullptr) continue;
    // A region answers probes before its BGP sessions are back, so its stand-in stays the last resort.
    constexpr std::int64_t kHandBackMs = 30'000;
    const std::int64_t low_until_ms = old.is_stand_in ? now_ms + kHandBackMs : old.low_until_ms;
    if (low_until_ms > now_ms) {
      next.push_back({old.address, std::min(RoutePreference::kLow, max_preference_), 0, false, low_until_ms});
      continue;
    }
    // This address is no longer wanted. Withdraw its route, but keep it assigned to this machine for
    // `settle_ms`, because clients arrive until all routers have seen the withdrawal.
    const std::int64_t until_ms = old.until_ms == 0 ? now_ms + config_.settle_ms : old.until_ms;
    if (until_ms > now_ms) next.push_back({old.address, RoutePreference::kNone, until_ms});
  }
  const std::vector<AddressState> before = std::exchange(address_states_, std::move(next));
  auto done = open_devices();
  if (done) done = sync_device_addresses(true);
  last_error_ = done ? "" : done.error().context;
  if (done) log_announcement_changes(before);

  std::int64_t wake_ms = on_withdrawn_ ? changed_ms_ + config_.settle_ms : INT64_MAX;
  for (const AddressState& state : address_states_) {
    if (state.until_ms != 0) wake_ms = std::min(wake_ms, state.until_ms);
    if (state.low_until_ms != 0) wake_ms = std::min(wake_ms, state.low_until_ms);
  }
  timer_.cancel();
  if (wake_ms != INT64_MAX) timer_.arm(std::max<std::int64_t>(wake_ms - now_ms, 1));
  return done;
}

// Opens one TUN device for each route preference up to `max_preference_`. Devices that are needed only during
// shutdown are opened now too, because no file descriptor may be free then.
//
// During an upgrade, the new process opens only the unannounced kNone device until it serves. So if the old
// process dies meanwhile, the announced devices disappear with it.
Result<void> RouteAnnouncer::open_devices() {
  for (const RoutePreference preference : kPreferences) {
    std::optional<TunDevice>& device = devices_[preference_index(preference)];
    if (device || preference > max_preference_) continue;
    auto opened = TunDevice::open(config::device_for_preference(config_, preference), sharing_);
    if (!opened) return Failure(opened.error());
    device = *std::move(opened);
  }
  return {};
}

Result<void> RouteAnnouncer::sync_device_addresses(bool removes_others) {
  std::array<std::vector<DeviceAddress>, kPreferences.size()> wanted;
  for (const AddressState& state : address_states_) {
    const DeviceAddress address{state.address,
                                config::bgp_prefix_for_address(config_, state.address).prefix_length()};
    // Also assign each address permanently to the kNone device, which BGP does not announce. The address then
    // stays local, and its connections survive, even if it expires on the announced device.
    wanted[preference_index(RoutePreference::kNone)].push_back(address);
    if (state.preference != RoutePreference::kNone)
      wanted[preference_index(state.preference)].push_back(address);
  }
  update_address_lease(wanted);
  for (std::size_t i = 0; i < devices_.size(); ++i) {
    if (!devices_[i]) continue;
    if (auto added = devices_[i]->add_addresses(wanted[i]); !added) return added;
  }
  for (std::size_t i = 0; removes_others && i < devices_.size(); ++i) {
    if (!devices_[i]) continue;
    if (auto kept = devices_[i]->remove_other_addresses(wanted[i]); !kept) return kept;
  }
  return {};
}

void RouteAnnouncer::update_address_lease(std::span<const std::vector<DeviceAddress>> by_preference) {
  if (workers_.empty()) return;
  std::vector<AnnouncedAddressLease::LeasedAddresses> leased;
  for (const RoutePreference preference : {RoutePreference::kLow, RoutePreference::kNormal}) {
    std::optional<TunDevice>& device = devices_[preference_index(preference)];
    if (!device) continue;
    device->set_lifetime(AnnouncedAddressLease::kLifetimeS);
    leased.push_back({device->interface_index(), by_preference[preference_index(preference)]});
  }
  if (lease_ == nullptr && !leased.empty())
    lease_ = std::make_unique<AnnouncedAddressLease>(workers_, logger_);
  if (lease_ != nullptr) lease_->set_addresses(std::move(leased));
}

void RouteAnnouncer::stop_renewing_addresses() {
  lease_.reset();
  workers_.clear();
}

void RouteAnnouncer::log_announcement_changes(const std::vector<AddressState>& before) {
  std::array<std::string, kPreferences.size()> changed;
  const auto record_change = [&](const SocketAddress& address, RoutePreference preference) {
    std::string& list = changed[preference_index(preference)];
    list += (list.empty() ? "" : ", ") + address.ip();
  };
  for (const AddressState& state : address_states_) {
    const AddressState* const old = find_address_state(state.address, before);
    const RoutePreference was = old == nullptr ? RoutePreference::kNone : old->preference;
    if (state.preference != was) record_change(state.address, state.preference);
  }
  if (!changed[0].empty()) logger_.info("no longer announces " + changed[0]);
  if (!changed[1].empty()) logger_.info("announces with a lower preference: " + changed[1]);
  if (!changed[2].empty()) logger_.info("announces " + changed[2]);
  const bool has_changed =
      std::any_of(changed.begin(), changed.end(), [](const std::string& list) { return !list.empty(); });
  if (has_changed) changed_ms_ = loop_.clock().mono_ms();
}

void RouteAnnouncer::withdraw_gracefully(std::function<void()> done) {
  is_ending_ = true;
  const bool is_announced =
      std::any_of(address_states_.begin(), address_states_.end(),
                  [](const AddressState& state) { return state.preference != RoutePreference::kNone; });
  if (!is_announced) return done();
  on_withdrawn_ = std::move(done);
  max_preference_ = RoutePreference::kLow;
  if (auto lowered = reconcile_addresses(); !lowered) logger_.error(lowered.error().context);
}

void RouteAnnouncer::on_timer() {
  if (on_withdrawn_ && loop_.clock().mono_ms() >= changed_ms_ + config_.settle_ms) {
    if (max_preference_ == RoutePreference::kNone) return std::exchange(on_withdrawn_, nullptr)();
    max_preference_ = RoutePreference::kNone;
  }
  if (auto arranged = reconcile_addresses(); !arranged) logger_.error(arranged.error().context);
}

void RouteAnnouncer::hand_devices_to_new_process() {
  is_ending_ = true;
  timer_.cancel();
  if (lease_ != nullptr) lease_->make_permanent();
  stop_renewing_addresses();
  address_states_.clear();
  for (std::optional<TunDevice>& device : devices_) device.reset();
  // If withdraw_gracefully() is in progress, call its callback now. The new process serves the same
  // addresses, so routers need no time to converge.
  if (on_withdrawn_) std::exchange(on_withdrawn_, nullptr)();
}

std::vector<RouteAnnouncer::AnnouncedAddress> RouteAnnouncer::announced_addresses() const {
  std::array<std::vector<DeviceAddress>, kPreferences.size()> held;
  for (std::size_t i = 0; i < devices_.size(); ++i) {
    if (devices_[i]) held[i] = devices_[i]->addresses();
  }
  std::vector<AnnouncedAddress> all;
  for (const AddressState& state : address_states_) {
    if (state.until_ms != 0) continue;
    AnnouncedAddress& result = all.emplace_back(AnnouncedAddress{
        state.address, config::bgp_prefix_for_address(config_, state.address), RoutePreference::kNone});
    for (const RoutePreference preference : kPreferences) {
      const auto& there = held[preference_index(preference)];
      const auto is_it = [&](const DeviceAddress& each) { return each.address == state.address; };
      if (std::any_of(there.begin(), there.end(), is_it)) result.preference = preference;
    }
  }
  return all;
}

void RouteAnnouncer::report_metrics(stats::MetricSink& to) const {
  for (const AnnouncedAddress& each : announced_addresses()) {
    for (const RoutePreference preference : kPreferences)
      to.report_value(
          stats::SourcedMetric::kAnnounced, each.preference == preference ? 1 : 0,
          {each.address.ip(), each.network.to_string(), names_of(preference)[preference_index(preference)]});
  }
}

}  // namespace meridian::edge

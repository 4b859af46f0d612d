#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "config/announced.h"
#include "edge/announce/address_lease.h"
#include "edge/announce/device.h"
#include "edge/announce/wishes.h"
#include "lib/base/result.h"
#include "lib/net/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// Puts the service addresses of an edge on network devices, and thereby tells BIRD how to announce them
// (config/announced.h). An address comes to the next device before it leaves the last one, and stays on one
// until no client is sent there any more. On the main thread; does nothing without a configuration.
class RouteAnnouncer {
 public:
  using Say = std::function<void(const std::string&)>;
  RouteAnnouncer(EventLoop& loop, Say say)
      : loop_(loop), say_(std::move(say)), timer_(loop, [this] { on_timer(); }) {}
  RouteAnnouncer(const RouteAnnouncer&) = delete;
  RouteAnnouncer& operator=(const RouteAnnouncer&) = delete;

  // The process before this one has the devices too, and serves until this one does.
  void share_with_predecessor() { sharing_ = TunDevice::Sharing::kWithPredecessor; }
  // Announced addresses expire unless these workers run (see AddressLease). Call before announce().
  void watch_workers(std::vector<AddressLease::Worker> workers) { workers_ = std::move(workers); }
  // Call before the workers stop.
  void stop_watching();
  // Makes the addresses local, so that listeners can open, and announces none that is not announced yet.
  [[nodiscard]] Result<void> add_local_addresses(const std::optional<config::AnnounceConfig>& next);
  // The edge serves. Call again whenever something has changed; changes that other programs have made to the
  // devices are then undone. The name of the devices stays what it was at first.
  [[nodiscard]] Result<void> announce(const std::optional<config::AnnounceConfig>& config,
                                      DesiredAnnouncements desired);
  // Before listeners close: lowers the preference, then withdraws, and calls `done` when routers have had the
  // time to follow. Calls it at once if nothing is announced.
  void withdraw_gracefully(std::function<void()> done);
  // The successor serves, and has the devices. Ends a retreat() at once.
  void hand_over_devices();

  struct AnnouncedAddress {
    SocketAddress address;
    Cidr network;
    config::RoutePreference preference;  // by what the kernel has now
  };
  std::vector<AnnouncedAddress> announced_addresses() const;
  // Why the last change could not be made; empty: it was.
  const std::string& last_error() const { return last_error_; }
  void report_metrics(stats::MetricSink& to) const;

 private:
  struct AddressState {
    SocketAddress address;
    config::RoutePreference preference = config::RoutePreference::kNone;
    std::int64_t until_ms = 0;  // of one that is no longer wanted; 0: it stays
  };
  const AddressState* find_address_state(const SocketAddress& address,
                                         const std::vector<AddressState>& among) const;
  [[nodiscard]] Result<void> reconcile_addresses();
  [[nodiscard]] Result<void> open_devices();
  [[nodiscard]] Result<void> sync_device_addresses(bool removes_others);
  void update_lease(std::span<const std::vector<DeviceAddress>> by_preference);
  void on_timer();
  void log_changes(const std::vector<AddressState>& before);

  EventLoop& loop_;
  const Say say_;
  TunDevice::Sharing sharing_ = TunDevice::Sharing::kAlone;
  config::AnnounceConfig config_;  // the last that there was
  DesiredAnnouncements desired_;
  config::RoutePreference max_preference_ = config::RoutePreference::kNone;  // that any address may have now
  std::vector<AddressState> address_states_;
  std::array<std::optional<TunDevice>, 3> devices_;  // by preference
  std::int64_t changed_ms_ = 0;                      // when the announcements last changed
  std::vector<AddressLease::Worker> workers_;
  std::unique_ptr<AddressLease> lease_;  // nullptr until something is announced
  std::string last_error_;
  bool is_ending_ = false;
  std::function<void()> on_withdrawn_;
  Timer timer_;
};

}  // namespace meridian::edge

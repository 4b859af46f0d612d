#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/fault_switch.h"
#include "control-plane/cli/drill/place_load.h"
#include "control-plane/cli/drill/plan.h"
#include "control-plane/cli/drill/progress.h"
#include "control-plane/cli/drill/region_watch.h"
#include "control-plane/cli/drill/report.h"
#include "lib/net/signal_watch.h"

namespace meridian::drill {

// One drill from its first request to its last: load without a fault, with it, and after it. SIGINT and
// SIGTERM end the fault and then the drill, whose record is good up to there; a second one ends it at once.
// Lives on one loop, whose thread has blocked these signals before it started any other.
class FailoverDrill {
 public:
  struct Options {
    std::vector<Client> clients;
    TrafficSettings load;
    Fault fault = Fault::kKill;
    std::int64_t before_ms, for_ms, after_ms;
    FaultInjector* fault_switch;
    ControlPlaneClient* fleet;  // nullptr: none is known
    bool is_lab = true;
    bool needs_clients = true;  // no fault is injected into a region that serves none of the clients
    // Ends the drill as soon as the impact on users exceeds this budget; nothing: the drill continues.
    std::optional<config::DrillBudget> guarded_budget = std::nullopt;
  };
  FailoverDrill(EventLoop& loop, Options parts);
  ~FailoverDrill();
  FailoverDrill(const FailoverDrill&) = delete;
  FailoverDrill& operator=(const FailoverDrill&) = delete;

  // Blocks until the drill is over. An error: there was no drill, because the fleet was not well before it,
  // or the fault could not be made.
  [[nodiscard]] Result<void> run();
  // Ends the fault early, or keeps it from beginning. Later calls change nothing.
  void stop(const std::string& why);
  void record_region_loads(const std::vector<RegionView>& views);
  void record_fault_step(const std::string& text) { add_event("fault", text); }
  const DrillRecord& record() const { return record_; }
  std::vector<TimelineEvent> take_events() { return std::move(events_); }
  std::vector<std::string> take_notes() { return std::move(notes_); }
  // The limit of the budget that has ended the drill.
  const std::optional<BudgetCheck>& exceeded_limit() const { return exceeded_limit_; }

 private:
  Result<void> start_threads();
  std::int64_t now_us() const;
  std::string baseline_problem() const;
  bool region_serves_clients() const;
  void begin_fault();
  void end_fault();
  void stop_traffic();
  void stop_loop_if_done();
  void on_signal();
  void on_progress_tick();
  void enforce_budget();
  void add_event(std::string_view what, std::string text, std::int64_t resolution_us = 0);

  EventLoop& loop_;
  const Options options_;
  const std::string region_;
  DrillRecord record_;
  std::vector<TimelineEvent> events_;
  std::vector<std::string> notes_;
  std::optional<BudgetCheck> exceeded_limit_;
  Result<void> result_;
  std::int64_t next_check_us_ = 0;  // of the budget
  bool has_probe_ = false;          // an event for the first failed one
  bool has_announcement_ = false;
  bool is_finishing_ = false;
  bool is_healing_ = false;
  bool was_interrupted_ = false;
  std::size_t running_places_ = 0;
  ProgressPrinter progress_;
  Timer fault_timer_, heal_timer_, end_timer_, second_timer_;
  SignalWatch signals_;
  std::vector<std::unique_ptr<NetnsThread>> watches_;  // of regions
  std::vector<std::unique_ptr<NetnsThread>> places_;
};

}  // namespace meridian::drill

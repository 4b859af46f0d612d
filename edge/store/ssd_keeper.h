#pragma once

#include <functional>
#include <memory>
#include <string>

#include "config/edge_config.h"
#include "edge/store/cold_tiers.h"
#include "edge/tiers/ssd/ssd_opening.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Opens the configured SSD tier without blocking, and tries again while another process has the file or the
// disk is unavailable. Requests are served without the tier meanwhile. On the main loop; destroyed before the
// loop and the tiers.
class SsdTierController {
 public:
  // `is_open`: the workers may use it now. With the configuration as it was at the start; of it, only the
  // write budget changes later. Call open() or open_held() next.
  SsdTierController(EventLoop& loop, ColdTiers& cold, const config::SsdConfig& config,
                    std::function<void()> is_open);
  void open();
  // Opens the tier of another process that has released it, and waits until it is open, but no longer than
  // `most_ms`. Before the workers run. Nothing is written until begin_writing(). Returns false if the tier
  // cannot be used like this.
  [[nodiscard]] bool open_after_handover(std::int64_t max_ms);
  void begin_writing();
  // A sentence for the log, when the tier's state has changed in a way that matters to operators.
  void set_log_callback(std::function<void(const std::string&)> say);
  void set_write_budget(std::uint64_t bytes_per_day);
  // No further tries.
  void stop();

  // In a few words, for operators: ok, read-only, recovering, off; and why.
  std::string state() const;
  bool is_recovering() const;

 private:
  SsdOptions options() const;
  void on_open_result(Result<std::unique_ptr<SsdTier>> opened);
  void on_open_error(const Error& error);
  void say(const std::string& what) const;

  EventLoop& loop_;
  ColdTiers& cold_;
  config::SsdConfig config_;
  const std::function<void()> is_open_;
  std::function<void(const std::string&)> say_;
  std::unique_ptr<SsdOpenOperation> opening_;
  Timer retry_;
  std::string last_error_;    // of the last try; empty while the problem may pass at once
  std::string logged_error_;  // the last problem that was told
  int tries_ = 0;
  bool start_empty_ = false;
  bool is_held_ = false;
};

}  // namespace meridian::edge

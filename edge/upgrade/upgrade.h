#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "edge/upgrade/messages.h"
#include "edge/upgrade/ssd_handover.h"
#include "lib/base/result.h"
#include "lib/net/event_loop.h"
#include "lib/net/listener.h"

namespace meridian::edge {

// Replaces the binary without refusing a connection. The running process starts its successor as a sibling
// process, with the open listening sockets. When the successor is ready to listen, it asks for the SSD tier.
// When it reports that it serves, the old process drains, and reports to the successor the keys that it
// removes meanwhile. On the main thread's loop.
class Upgrade final : public FdHandler {
 public:
  // `program` and `arguments` are those that this process was started with; the program is looked up again by
  // its path, so that it is the new binary. `ssd` is nullptr if there is no SSD tier.
  Upgrade(EventLoop& loop, std::string program, std::vector<std::string> arguments, SsdHandover* ssd);
  ~Upgrade();

  // Starts a successor. Calls `ended(true)` when the successor serves, or `ended(false)` if it exits or hangs
  // before that, in which case nothing has changed. RAM is copied to the SSD tier for at most `copy_ms`
  // before the tier is released.
  [[nodiscard]] Result<void> start(const std::vector<const ListenSocket*>& sockets, std::int64_t copy_ms,
                                   std::function<void(bool)> ended);
  bool running() const { return ended_ != nullptr; }
  // Kills a successor that does not serve yet. No callback is called.
  void abandon();
  // Returns the PID of the latest successor.
  int successor_pid() const { return child_; }

  // The environment of a successor: its listening sockets, and its end of the socket pair.
  static constexpr char kSocketsVariable[] = "MERIDIAN_LISTEN_FDS";
  static constexpr char kReadyVariable[] = "MERIDIAN_READY_FD";

 private:
  void on_fd_ready(bool readable, bool writable) override;
  void handle(UpgradeMessage message);
  void release_ssd();
  void send_message(UpgradeMessage message, std::string_view key = {});
  void send_removals();
  void send_all_removals();
  void send();
  void finish(bool serves);
  void kill_successor();
  void close();

  EventLoop& loop_;
  std::string program_;
  std::vector<std::string> arguments_;
  SsdHandover* const ssd_;
  std::int64_t copy_ms_ = 0;
  int socket_ = -1;
  int child_ = -1;
  int child_pidfd_ = -1;  // readable when the successor has ended
  std::deque<std::string> unsent_;
  Timer timeout_;  // a successor that is silent for this long is abandoned
  std::unique_ptr<FdWatch> watch_;
  std::function<void(bool)> ended_;
};

}  // namespace meridian::edge

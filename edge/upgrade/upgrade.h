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

// Replaces the binary without refusing a connection. The running process starts its successor beside itself,
// with the open listening sockets. When the successor is ready to listen, it asks for the SSD tier. When it
// reports that it serves, the old process drains, and reports to the successor the keys that it removes
// meanwhile. On the main thread's loop.
class Upgrade final : public FdHandler {
 public:
  // `program` and `arguments`: how this process was started; the program is looked up again by its path, so
  // that it is the new binary. `ssd` is nullptr if there is no SSD tier.
  Upgrade(EventLoop& loop, std::string program, std::vector<std::string> arguments, SsdHandover* ssd);
  ~Upgrade();

  // Starts a successor. `ended(true)`: it serves. `ended(false)`: it ended before; everything stays as it
  // was. Memory is copied to the SSD tier for no longer than `copy_ms` before the successor gets that.
  [[nodiscard]] Result<void> start(const std::vector<const ListenSocket*>& sockets, std::int64_t copy_ms,
                                   std::function<void(bool)> ended);
  bool running() const { return ended_ != nullptr; }
  // Ends a successor that does not serve yet. No callback is called.
  void abandon();
  // The process that was started last.
  int successor() const { return child_; }

  // The environment of a successor: its listening sockets, and its end of the conversation.
  static constexpr char kSocketsVariable[] = "MERIDIAN_LISTEN_FDS";
  static constexpr char kReadyVariable[] = "MERIDIAN_READY_FD";

 private:
  void on_fd(bool readable, bool writable) override;
  void take(UpgradeWord word);
  void release_ssd();
  void say(UpgradeWord word, std::string_view key = {});
  void tell_removals();
  void tell_all_removals();
  void send();
  void finish(bool serves);
  void end_successor();
  void close();

  EventLoop& loop_;
  std::string program_;
  std::vector<std::string> arguments_;
  SsdHandover* const ssd_;
  std::int64_t copy_ms_ = 0;
  int socket_ = -1;
  int child_ = -1;
  int child_end_ = -1;  // readable when the successor has ended
  std::deque<std::string> unsent_;
  Timer patience_;  // a successor that is silent for this long is abandoned
  std::unique_ptr<FdWatch> watch_;
  std::function<void(bool)> ended_;
};

}  // namespace meridian::edge

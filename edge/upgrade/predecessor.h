#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "edge/listen/inherited_sockets.h"
#include "edge/upgrade/messages.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The process that this one replaces, as this one talks to it (see upgrade.h). In a first process there is
// none, and every call behaves as if the predecessor had ended. On the main thread.
class Predecessor final : public FdHandler {
 public:
  using Removed = std::function<void(std::string_view key)>;
  // Reads the environment, and takes out what is meant for this process.
  Predecessor();
  ~Predecessor();
  Predecessor(const Predecessor&) = delete;
  Predecessor& operator=(const Predecessor&) = delete;

  // The listening sockets that it has handed over.
  InheritedSockets sockets() const { return InheritedSockets::parse(sockets_); }

  // Whether the predecessor answers requests: one of the first releases does not.
  bool answers() const { return answers_; }

  // --- before the loop runs; these wait for the answer, or for the end of the other process ---
  // Whether the predecessor has released its SSD tier. That process may take the tier back until follow()
  // says that this process may write.
  bool release_ssd();
  // The predecessor keeps the tier. The tier must be closed here.
  void return_ssd();
  // Calls `removed` for each key that it has removed since it released the tier.
  void take_removals(const Removed& removed);

  // This process serves: the other one drains.
  void announce_ready();
  // Calls `may_write` once, perhaps inside this call, when the SSD tier is this process's for good. Calls
  // `removed` on the loop for keys that the other process removes while it drains.
  void follow(EventLoop& loop, std::function<void()> may_write, Removed removed);

 private:
  void on_fd(bool readable, bool writable) override;
  void say(UpgradeWord word);
  // Waits for one of the two words. False: the other process has ended.
  bool wait_for(UpgradeWord expected, UpgradeWord other, const Removed& removed);
  void close();

  std::string sockets_;
  int fd_ = -1;
  bool answers_ = false;
  std::unique_ptr<FdWatch> watch_;
  std::function<void()> may_write_;
  Removed removed_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "edge/listen/inherited_sockets.h"
#include "edge/upgrade/messages.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// The new process's connection to the old process during a binary upgrade (see upgrade.h). After a normal
// start there is no old process, and every call behaves as if it had exited. Use on the main thread.
class PredecessorProcess final : public FdHandler {
 public:
  using KeyRemovedCallback = std::function<void(std::string_view key)>;
  // Reads and unsets the environment variables of an upgrade.
  PredecessorProcess();
  ~PredecessorProcess();
  PredecessorProcess(const PredecessorProcess&) = delete;
  PredecessorProcess& operator=(const PredecessorProcess&) = delete;

  // Returns the listening sockets inherited from the predecessor.
  InheritedSockets inherited_sockets() const { return InheritedSockets::parse(sockets_); }

  // Returns false if there is no predecessor, or if its release is too old to reply.
  bool can_reply() const { return can_reply_; }
  // Returns the memory that the old process holds, or 0 if that is unknown.
  std::uint64_t memory_bytes() const;

  // Asks the old process to release the SSD tier, and returns true if it did. The old process can still take
  // the tier back, so do not write to the tier until watch_messages() calls `may_write`.
  //
  // This function, return_ssd_tier() and fetch_removed_keys() block until the old process replies or exits.
  // Call them before the event loop runs.
  bool request_ssd_release();
  // Returns the SSD tier to the predecessor. This process must have closed it.
  void return_ssd_tier();
  // Calls `removed` for each key that the predecessor has removed since it released the tier.
  void fetch_removed_keys(const KeyRemovedCallback& removed);

  // Notifies the old process that this process is serving requests, so that the old process starts draining.
  void announce_ready();
  // Starts receiving the old process's messages on `loop`. Calls `may_write` once, possibly synchronously,
  // when this process owns the SSD tier. Calls `removed` for each key that the old process removes while it
  // drains.
  void watch_messages(EventLoop& loop, std::function<void()> may_write, KeyRemovedCallback removed);

 private:
  void on_fd_ready(bool readable, bool writable) override;
  void send_message(UpgradeMessage message);
  // Blocks until the old process sends `expected` or `other`. Returns true for `expected`, and false for
  // `other` or if the old process has exited.
  bool wait_for_message(UpgradeMessage expected, UpgradeMessage other, const KeyRemovedCallback& removed);
  void close();

  std::string sockets_;
  int fd_ = -1;
  bool can_reply_ = false;
  std::unique_ptr<FdWatch> watch_;
  std::function<void()> may_write_;
  KeyRemovedCallback removed_;
};

}  // namespace meridian::edge

#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "control-plane/cli/drill/descriptor.h"
#include "lib/base/result.h"
#include "lib/net/event_loop.h"

namespace meridian::drill {

// The control socket of a running lab. The lab ends every fault that was set here when the connection ends,
// so that none outlives the drill, however that ends. On its loop's thread.
class LabConnection final : private FdHandler {
 public:
  // `folder`: the lab's state folder.
  [[nodiscard]] static Result<std::unique_ptr<LabConnection>> open(EventLoop& loop,
                                                                   const std::string& folder);
  LabConnection(const LabConnection&) = delete;
  LabConnection& operator=(const LabConnection&) = delete;

  using Done = std::function<void(Result<void>)>;
  // Sends a command such as "fault kill eu-west". Answers come in the order of the commands, and never inside
  // say(). When the connection ends, so do all commands under way.
  void send_command(const std::string& command, Done done);

 private:
  LabConnection(EventLoop& loop, int fd);
  void on_fd_ready(bool readable, bool writable) override;
  void parse_replies();
  void fail_pending(const std::string& why);

  const Descriptor socket_;
  FdWatch watch_;
  std::string input_;
  std::deque<Done> waiting_;
  DeferredCall closed_;
};

}  // namespace meridian::drill

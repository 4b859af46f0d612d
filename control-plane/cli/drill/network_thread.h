#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "lib/base/result.h"
#include "lib/net/event_loop.h"

namespace meridian::drill {

// Moves the calling thread into the network namespace of a file; "": the thread stays where it is. Sockets
// that it opens from then on belong there.
[[nodiscard]] Result<void> enter_network_namespace(const std::string& file);

// A thread with an event loop in a network namespace. Owned by another thread.
class NetnsThread {
 public:
  // An object that lives on the loop. Made and destroyed on the thread.
  class HostedObject {
   public:
    virtual ~HostedObject() = default;
  };
  using Factory = std::function<std::unique_ptr<HostedObject>(EventLoop&)>;

  [[nodiscard]] static Result<std::unique_ptr<NetnsThread>> start(const std::string& network, Factory make);
  // Destroys the tenant, and waits for the thread's end.
  ~NetnsThread();
  NetnsThread(const NetnsThread&) = delete;
  NetnsThread& operator=(const NetnsThread&) = delete;

  // `work` runs on the thread with the tenant.
  void post(std::function<void(HostedObject&)> work);

 private:
  NetnsThread() = default;

  EventLoop* loop_ = nullptr;  // on the thread's stack, until the thread is told to end
  HostedObject* hosted_ = nullptr;
  std::thread thread_;
};

}  // namespace meridian::drill

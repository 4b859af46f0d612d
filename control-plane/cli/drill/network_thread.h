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
[[nodiscard]] Result<void> enter_network(const std::string& file);

// A thread with an event loop in a network namespace. Owned by another thread.
class NetworkThread {
 public:
  // An object that lives on the loop. Made and destroyed on the thread.
  class Tenant {
   public:
    virtual ~Tenant() = default;
  };
  using Make = std::function<std::unique_ptr<Tenant>(EventLoop&)>;

  [[nodiscard]] static Result<std::unique_ptr<NetworkThread>> start(const std::string& network, Make make);
  // Destroys the tenant, and waits for the thread's end.
  ~NetworkThread();
  NetworkThread(const NetworkThread&) = delete;
  NetworkThread& operator=(const NetworkThread&) = delete;

  // `work` runs on the thread with the tenant.
  void post(std::function<void(Tenant&)> work);

 private:
  NetworkThread() = default;

  EventLoop* loop_ = nullptr;  // on the thread's stack, until the thread is told to end
  Tenant* tenant_ = nullptr;
  std::thread thread_;
};

}  // namespace meridian::drill

#include "control-plane/drill/traffic/netns_thread.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <future>

namespace meridian::drill {

Result<void> enter_network_namespace(const std::string& file) {
  if (file.empty()) return {};
  const auto failed = [&](const std::string& why) {
    return fail(ErrorCode::kIo, ErrorSource::kOperator, "cannot enter the network " + file + ": " + why);
  };
  const int fd = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0)
    return failed(errno == ENOENT ? "the lab has ended"
                                  : std::string(std::strerror(errno)) + "; run as root");
  const int entered = ::setns(fd, CLONE_NEWNET);
  const int error = errno;
  ::close(fd);
  if (entered != 0) return failed(std::string(std::strerror(error)) + "; run as root");
  return {};
}

Result<std::unique_ptr<NetnsThread>> NetnsThread::start(const std::string& network, Factory make) {
  std::unique_ptr<NetnsThread> made(new NetnsThread());
  auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  made->loop_ = *std::move(loop);
  const auto promise = std::make_shared<std::promise<Result<void>>>();
  std::future<Result<void>> started = promise->get_future();
  made->thread_.start("drill-network", *made->loop_,
                      [&made = *made, network, make = std::move(make), promise] {
                        if (auto entered = enter_network_namespace(network); !entered)
                          return promise->set_value(std::move(entered));
                        // A lab's clients must keep their schedule on a busy machine.
                        if (!network.empty()) ::setpriority(PRIO_PROCESS, 0, -10);
                        const std::unique_ptr<HostedObject> hosted = make(*made.loop_);
                        made.hosted_ = hosted.get();
                        promise->set_value({});
                        made.loop_->run();
                      });
  if (auto result = started.get(); !result) return Failure(result.error());
  return made;
}

void NetnsThread::post(std::function<void(HostedObject&)> work) {
  loop_->post([this, work = std::move(work)] { work(*hosted_); });
}

}  // namespace meridian::drill
